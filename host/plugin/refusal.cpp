#include <host/log/clean.hpp>
#include <host/plugin/refusal.hpp>

#include <boost/assert.hpp>

#include <array>
#include <system_error>

namespace switchyard::host {
namespace {

struct Sentence {
  RefusalCode code;
  std::string_view pattern;
};

using enum RefusalCode;

constexpr std::array kSentences{
    Sentence{
        NoPluginDir,
        "library \"{}\" is a bare name, but {} has no plugin_dir under [host]: set it, or give a "
        "path"},
    Sentence{FileMissing, "{} does not exist: install it, or correct library at {}"},
    Sentence{FileUnreadable, "{} cannot be read: {}"},
    Sentence{NotRegularFile, "{} is not a regular file: library names a shared object"},
    Sentence{
        FileOwner,
        "{} belongs to user {}: a plugin belongs to root or to the user of this process, {}"},
    Sentence{
        FileWritable,
        "{} can be written by others than its owner (mode {}): take that away with chmod go-w"},
    Sentence{
        DirectoryOwner,
        "the directory {} belongs to user {}: the directory of a plugin belongs to root or to the "
        "user of this process, {}"},
    Sentence{
        DirectoryWritable,
        "the directory {} can be written by everybody (mode {}): put the file into one that only "
        "its owner can write"},
    Sentence{
        LinkOutside,
        "{} is a symbolic link out of its directory, to {}: put the file itself there, or name the "
        "other path"},
    Sentence{FileEmpty, "{} is empty: copy it again"},
    Sentence{FileTooLarge, "{} has {} bytes, more than the {} that a plugin can have"},
    Sentence{
        StagingUnusable,
        "{}, where copies of plugins are kept, cannot be used: {}: correct data_dir under [host]"},
    Sentence{
        StagingForeign,
        "{}, where copies of plugins are kept, cannot be used: {}: correct data_dir under [host], "
        "or "
        "remove it if nothing else is in it: it is made anew"},
    Sentence{
        StagingNoExec,
        "{} is on a file system without the right to execute (noexec), so that no plugin can be "
        "loaded from there: move data_dir under [host]"},
    Sentence{
        TrialUnusable,
        "{}, where copies of plugins are kept for a trial, cannot be used: {}: set TMPDIR to a "
        "directory that can"},
    Sentence{StagingFailed, "{} cannot be copied to {}: {}"},
    Sentence{
        PinDiffers,
        "{} has sha256 {}, but at {} sha256 says {}: install the file that is meant, or correct "
        "that; a server that runs takes another sha256, and its file, by a reload alone"},
    Sentence{KeyUnusable, "key {} of host.trusted_keys cannot be used: {}"},
    Sentence{
        SignatureMissing,
        "{} is not signed, and host.trusted_keys asks for that: put its signature at {}.sig"},
    Sentence{SignatureMalformed, "{}.sig is no Ed25519 signature: that has {} bytes, and this {}"},
    Sentence{
        SignatureWrong,
        "{} is not what any key of host.trusted_keys has signed: it has changed since, or another "
        "key signed it"},

    Sentence{NotElf, "{} is not an ELF file: library names a shared object (.so)"},
    Sentence{
        Truncated,
        "{} has {} bytes where its headers speak of {}: it is cut off or half copied, copy it "
        "again"},
    Sentence{Malformed, "{} has a broken {}: build it again"},
    Sentence{WrongMachine, "{} was built for {}, this host runs on {}: build it for that"},
    Sentence{NotShared, "{} is {} and not a shared object: link it with -shared"},
    Sentence{
        NoManifest,
        "{} carries no manifest (an ELF note \"switchyard\"): build it with "
        "switchyard_add_plugin(), "
        "or say SY_MANIFEST_NOTE once"},
    Sentence{TwoManifests, "{} carries {} manifests: say SY_MANIFEST_NOTE once"},
    Sentence{ManifestInvalid, "{} carries a wrong manifest: {}"},
    Sentence{
        WrongAbi,
        "{} was built for switchyard ABI {}, this host speaks {}: rebuild it with the SDK of this "
        "host"},
    Sentence{
        SymbolMissing,
        "{} does not export switchyard_plugin_v0: define it with SY_EXPORT and link with the "
        "version "
        "script of the SDK"},
    Sentence{
        SymbolsExtra,
        "{} exports {} besides switchyard_plugin_v0: link it with the version script of the SDK, "
        "or "
        "run it with isolation = \"process\""},
    Sentence{
        UniqueSymbols,
        "{} has unique symbols ({}), which keep it in memory and share its state with its next "
        "version: compile it with -fno-gnu-unique and link it with the version script of the SDK, "
        "or run it with isolation = \"process\""},
    Sentence{
        NoDelete,
        "{} asks never to be unloaded (DF_1_NODELETE): link it without -z nodelete, or run it with "
        "isolation = \"process\""},
    Sentence{
        StaticTls,
        "{} uses static TLS (DF_STATIC_TLS), of which a process has too little for many loads: "
        "compile it with -fPIC and without -ftls-model=initial-exec, or run it with isolation = "
        "\"process\""},
    Sentence{
        FullProtobuf,
        "{} has generated code of protobuf's full runtime, which ends the process when it is "
        "loaded a second time: generate it with option optimize_for = LITE_RUNTIME, or run it with "
        "isolation = \"process\""},
    Sentence{
        PrivateLibrary,
        "{} needs {}, which is not one of the libraries that the host shares with plugins: link it "
        "statically, or run the plugin with isolation = \"process\""},
    Sentence{
        LibraryBeside,
        "{} looks for {} by $ORIGIN, but what is loaded is a copy in another directory: link it "
        "statically, or take $ORIGIN out of the RUNPATH and run the plugin with isolation = "
        "\"process\""},
    Sentence{
        IsolatedRequires,
        "requires {} of another plugin, which cannot be reached from a process of its own: take "
        "isolation = \"process\" at {} away"},
    Sentence{
        IsolatedProvides,
        "provides {} to other plugins, which cannot reach it in a process of its own: take "
        "isolation = \"process\" at {} away"},
    Sentence{
        IsolatedExclusive,
        "is exclusive, and what it holds cannot be handed over between processes: take isolation = "
        "\"process\" at {} away"},

    Sentence{ProbeFailed, "its trial process cannot be started: {}"},
    Sentence{ProbeSignal, "{} crashed its trial process {} (signal {}, {}){}"},
    Sentence{
        ProbeKilled,
        "the trial process of {} was killed {} (signal 9, Killed): see in dmesg whether memory "
        "has run out, and try again{}"},
    Sentence{ProbeHang, "{} hung its trial process {} for {}{}"},
    Sentence{ProbeExit, "{} ended its trial process {} (exit code {}){}"},
    Sentence{
        SymbolUndefined,
        "{} cannot be loaded: nothing it needs defines {}: link it with -z defs to see this when "
        "it "
        "is built"},
    Sentence{LibraryMissing, "{} cannot be loaded: {} is missing: install its package"},
    Sentence{
        LibraryTooOld,
        "{} cannot be loaded: it needs version {} of {}, which this system lacks: build it on a "
        "system that is no newer than this one"},
    Sentence{CopyMissing, "{} cannot be loaded: its copy {} is missing: plugin swap makes another"},
    Sentence{LoadFailed, "{} cannot be loaded: {}"},
    Sentence{DescriptorInvalid, "{} has a wrong descriptor: {}"},
    Sentence{
        DescriptorDiffers,
        "{} says {} \"{}\" in its descriptor and \"{}\" in its manifest: make both out of one "
        "manifest.json"},
    Sentence{ConfigRefused, "does not take its config at {}: {}"},
    Sentence{ConfigNotTaken, "takes no config, but {} gives it one: remove that"},

    Sentence{CallFailed, "{} failed: {}"},
    Sentence{CallThrew, "an exception left {}: {}"},
    Sentence{
        CallHung,
        "{} did not return within {}: its thread is given up and its code stays in memory"},
    Sentence{
        LoaderHeld,
        "the loader is held by plugin {}, whose constructor or destructor does not return: restart "
        "the server"},
    Sentence{
        InterfaceMissing,
        "does not give the table of {}, which its manifest provides: return it "
        "from query()"},
    Sentence{
        SameInstance,
        "gives the same instance as the one that provides {} now, and so the two cannot be told "
        "apart: init() has to allocate it"},
    Sentence{LeaseHeld, "{} cannot pass to it: {} still calls the generation before the last one"},

    Sentence{
        TagReserved,
        "protocol {} claims tag {} at {}, which means TLS: give it another one than 3 and 20 to "
        "23"},
    Sentence{
        ProtocolTaken,
        "the name of protocol {} at {} is taken by plugin {} at {}: enable only one of them, or "
        "rename the protocol in the manifest of one"},
    Sentence{
        RouteTaken,
        "{} of protocol {} at {} is taken by protocol {} of plugin {} at {}: give one of them "
        "another with [[plugin.NAME.route]]"},
    Sentence{RouteUnknown, "{} routes protocol \"{}\", which is none of its own: it has {}"},
    Sentence{
        ListenerUnknown,
        "{}: listener {} speaks protocol \"{}\", which no plugin has: there is {}"},
    Sentence{ProviderMissing, "requires {}, which no plugin in {} provides: add one that does"},
    Sentence{
        ProviderTooOld,
        "requires {} with minor {}, but plugin {} provides minor {}: upgrade that one"},
    Sentence{ProviderFailed, "requires {} of plugin {}, which does not serve"},
    Sentence{ProviderTwice, "provides {}, which plugin {} provides already: enable one of them"},
    Sentence{
        InterfaceDropped,
        "the new version does not provide {}, which plugin {} requires: is it the right file? Else "
        "replace or remove that plugin first"},
    Sentence{
        Cycle, "requires itself through others ({}): one of these requirements has to be optional"},
    Sentence{
        RestartCycle,
        "is restarted with itself through others ({}): one of these requirements needs another "
        "on_swap"},

    Sentence{SwapUnderWay, "is being swapped already: wait until that has ended"},
    Sentence{
        SwapRelated,
        "is linked by interfaces, perhaps through others, to plugin {}, which {}: one of them at a "
        "time, wait until that has ended"},
    Sentence{
        InTheWayBack,
        "would keep plugin {} from being taken back: wait until its rollback window is over ({})"},
    Sentence{
        SwapRegistrant,
        "has registered something with {}, whose provider cannot exchange it: restart the server "
        "with its new version"},
    Sentence{
        SwapPinned,
        "provides {} to plugin {}, which wants it pinned: take that one out by a reload of its own "
        "first, or restart the server"},
    Sentence{
        RetainedMax,
        "has left the code of {} generations in memory: restart the server before its next swap"},
    Sentence{
        GenerationsMax,
        "has {} generations and swap.generations is {}: wait until one has left ({})"},
    Sentence{
        TrialImpossible,
        "has no socket for a trial connection of protocol {}: raise the limit of open files"},
    Sentence{
        TrialSilent, "generation {} did not answer a trial connection of protocol {} within {}"},
    Sentence{
        TrialClosed,
        "generation {} closed a trial connection of protocol {} without an answer: its log may say "
        "why"},
    Sentence{
        TrialWrong,
        "generation {} answered a trial connection of protocol {} with {} bytes that are not what "
        "its manifest promises: {}, where \"trial\" has the answer {}"},
    Sentence{
        TrialFatal,
        "generation {} did not outlive its rehearsal: at a trial connection, or when it was "
        "stopped, its process ended: {}"},
    Sentence{NoCanary, "can have no canary, for {}: swap it without one"},
    Sentence{Unbound, "does not take what is registered with it: {}"},
    Sentence{
        RegistrarDropped,
        "does not say \"registrar\" of {} any more, where this is registered: {}"},
    Sentence{NotExchanged, "what it registers is not taken: {}"},
    Sentence{
        NotDrainedFirst,
        "cannot pass {} on: plugin {} holds a lease on it and wants to let go of it first"},
    Sentence{
        ExclusiveDiffers,
        "version {} is not exclusive where the one before is, or the other way round: restart the "
        "server with it"},
    Sentence{
        ExclusiveOther, "is {} and hands nothing over to {}: name a version of the same plugin"},
    Sentence{
        ExclusiveGivenUp,
        "is exclusive, and generation {}, which was given up, may still be at work: restart the "
        "server"},
    Sentence{
        ExclusiveLate,
        "is exclusive, and generation {} cannot hand over while its health() has not returned: try "
        "again later, or restart the server"},
    Sentence{
        StateUnreadable,
        "hands over in no format that version {} reads (it writes {}): swap to a version between "
        "them first"},
    Sentence{
        PauseTooLong,
        "the hand-over had taken {} when it was taken back, and swap.pause is {}: if clients may "
        "wait for so long, raise that, reload, and try again"},
    Sentence{NotGoneOn, "generation {} cannot go on, either: {}{}; before that: {}"},
    Sentence{LoopStuck, "cannot begin to serve: {}"},
    Sentence{SwapStuckLoop, "is not swapped, for {}; unless that goes on, restart the server"},
    Sentence{NotWell, "generation {} was not well {} after {}: {}"},
    Sentence{ProcessEnded, "the process of generation {} had ended {} after {}: {}"},
    Sentence{EndedBeforeFlip, "the process of generation {} had ended before the flip: {}"},
    Sentence{
        TooManyErrors,
        "generation {} failed {} of its {} within {} of {}, and swap.errors is {} in a hundred"},
    Sentence{NotRestarted, "plugin {}, which is restarted with it, was not: {}"},
    Sentence{NotRestartable, "is not swapped, for its users are restarted with it: {}"},
    Sentence{
        RestartedAnew, "generation {} had started before plugin {} changed: another is started"},
    Sentence{TakenBack, "generation {} was taken back"},
    Sentence{
        TakenBackAlready,
        "the swap to version {} has been taken back already, and version {} serves: nothing was "
        "done; the same command once more goes back further"},
    Sentence{
        NothingSoundBehind,
        "is not taken back: the process of generation {} has ended ({}) and is not back: try "
        "again, or swap to another version"},
    Sentence{ServerEnds, "is not swapped: the server stops"},
    Sentence{
        ReloadUnderWay,
        "is not swapped: a reload of the configuration is under way, wait until that has ended"},
    Sentence{
        ReloadExclusive,
        "is exclusive, like plugin {}, which is to change too, and a reload hands over one of "
        "them: restart the server, or reload with the change of one, then with that of the other; "
        "one of which only the file is another, not the settings, can also have \"plugin swap\" "
        "first, and one that was swapped in has to, for a restart keeps it"},
    Sentence{
        ReloadTwin,
        "is exclusive and still runs as plugin {}: add it once that has been removed and has left "
        "\"switchyard status\""},
    Sentence{
        ReloadPinned,
        "provides {} to plugin {}, which wants it pinned and would start before the flip: reload "
        "with the change of this one first"},
    Sentence{
        ReloadRenamed,
        "provides {} to plugin {}, whose on_swap would not be kept if plugin {} took its place: "
        "leave the interface with this name and change its library, or take that user out first"},
    Sentence{
        RestartPinned,
        "would restart plugin {}, whose {} plugin {} pins from this reload on: reload with the "
        "change of this one first"},
    Sentence{
        RestartBeyondCap,
        "would restart plugin {}, which changes too, and swap.generations of {} has no room for "
        "both: raise that, or reload with the change of this one first"},
    Sentence{NotReloaded, "does not follow the configuration: {}"},
    Sentence{
        NothingToTakeBack,
        "has no version to go back to: none with other bytes is kept that served before it"},
    Sentence{
        NoWayBack,
        "has no version to go back to: {} cannot go on from what {} writes; swap to a version that "
        "can"},
    Sentence{
        StepBack,
        "version {} cannot go on from what {} (sha256 {}) has written: install that; or, with its "
        "data of before the swap, start the server with {}/swapped.json aside"},
    Sentence{
        Unrecorded,
        "this swap is one way, which the next start has to know, but {}: mend that and try again"},
    Sentence{
        KeptChanged,
        "has no version to go back to: the copy of {} is not what it was; swap to {} by name, if "
        "that is still there"},
    Sentence{
        PinnedToAnother,
        "the version before has sha256 {}, and the sha256 at {} pins another: take that out, "
        "reload, and roll back then"},
    Sentence{
        NothingToCallOff,
        "has no canary: \"switchyard plugin why {}\" says how its last swap has ended"},
    Sentence{
        NoCanaryYet,
        "is being swapped, and has no canary at this moment: the swap goes on, ask again"},
    Sentence{
        SwappedAlready,
        "serves these very bytes already, as generation {} in its rollback window: another swap to "
        "them would end the way back to {}; wait for the end of the window if they are to start "
        "anew"},
};

static_assert(kSentences.size() == static_cast<std::size_t>(Count), "one sentence for each code");

constexpr bool in_order() {
  for (std::size_t at = 0; at < kSentences.size(); ++at) {
    if (static_cast<std::size_t>(kSentences[at].code) != at) return false;
  }
  return true;
}

static_assert(in_order());

} // namespace

Refusal
refuse(RefusalCode code, std::string_view plugin, std::initializer_list<std::string_view> details) {
  Refusal refusal{code, {}};
  if (!plugin.empty()) {
    refusal.text = "plugin ";
    refusal.text += clean(plugin);
    refusal.text += ": ";
  }

  const auto* detail = details.begin();
  auto rest = kSentences[static_cast<std::size_t>(code)].pattern;
  for (auto at = rest.find("{}"); at != std::string_view::npos; at = rest.find("{}")) {
    BOOST_ASSERT(detail != details.end());
    refusal.text += rest.substr(0, at);
    refusal.text += clean(*detail++);
    rest.remove_prefix(at + 2);
  }
  BOOST_ASSERT(detail == details.end());
  refusal.text += rest;
  return refusal;
}

std::string error_text(int number) {
  return std::generic_category().message(number);
}

std::string octal(unsigned mode) {
  std::string digits;
  for (unsigned left = mode & 07777U; left != 0; left /= 8) {
    digits.insert(digits.begin(), static_cast<char>('0' + left % 8));
  }
  return '0' + digits;
}

} // namespace switchyard::host
