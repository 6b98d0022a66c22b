#pragma once

#include <boost/system/result.hpp>

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

namespace switchyard::host {

/// Every reason why a plugin is not taken, or not taken further. The sentences stand in
/// refusal.cpp.
enum class RefusalCode : std::uint8_t {
  // staged: the file and the place for its copy
  NoPluginDir,
  FileMissing,
  FileUnreadable,
  NotRegularFile,
  FileOwner,
  FileWritable,
  DirectoryOwner,
  DirectoryWritable,
  LinkOutside,
  FileEmpty,
  FileTooLarge,
  StagingUnusable,
  StagingForeign,
  StagingNoExec,
  TrialUnusable,
  StagingFailed,
  PinDiffers,
  KeyUnusable,
  SignatureMissing,
  SignatureMalformed,
  SignatureWrong,
  // verified: what the file says of itself, without running it
  NotElf,
  Truncated,
  Malformed,
  WrongMachine,
  NotShared,
  NoManifest,
  TwoManifests,
  ManifestInvalid,
  WrongAbi,
  SymbolMissing,
  SymbolsExtra,
  UniqueSymbols,
  NoDelete,
  StaticTls,
  FullProtobuf,
  PrivateLibrary,
  LibraryBeside,
  IsolatedRequires,
  IsolatedProvides,
  IsolatedExclusive,
  // probed: a child process loads it and judges the configuration
  ProbeFailed,
  ProbeSignal,
  ProbeKilled,
  ProbeHang,
  ProbeExit,
  SymbolUndefined,
  LibraryMissing,
  LibraryTooOld,
  CopyMissing,
  LoadFailed,
  DescriptorInvalid,
  DescriptorDiffers,
  ConfigRefused,
  ConfigNotTaken,
  // in this process
  CallFailed,
  CallThrew,
  CallHung,
  LoaderHeld,
  InterfaceMissing,
  SameInstance,
  LeaseHeld,
  // between plugins and with plugins.toml
  TagReserved,
  ProtocolTaken,
  RouteTaken,
  RouteUnknown,
  ListenerUnknown,
  ProviderMissing,
  ProviderTooOld,
  ProviderFailed,
  ProviderTwice,
  InterfaceDropped,
  Cycle,
  RestartCycle,
  // of a swap
  SwapUnderWay,
  SwapRelated,
  InTheWayBack,
  SwapRegistrant,
  SwapPinned,
  RetainedMax,
  GenerationsMax,
  TrialImpossible,
  TrialSilent,
  TrialClosed,
  TrialWrong,
  TrialFatal,
  NoCanary,
  Unbound,
  RegistrarDropped,
  NotExchanged,
  NotDrainedFirst,
  ExclusiveDiffers,
  ExclusiveOther,
  ExclusiveGivenUp,
  ExclusiveLate,
  StateUnreadable,
  PauseTooLong,
  NotGoneOn,
  LoopStuck,
  SwapStuckLoop,
  NotWell,
  ProcessEnded,
  EndedBeforeFlip,
  TooManyErrors,
  NotRestarted,
  NotRestartable,
  RestartedAnew,
  TakenBack,
  TakenBackAlready,
  NothingSoundBehind,
  ServerEnds,
  ReloadUnderWay,
  ReloadExclusive,
  ReloadTwin,
  ReloadPinned,
  ReloadRenamed,
  RestartPinned,
  RestartBeyondCap,
  NotReloaded,
  NothingToTakeBack,
  NoWayBack,
  StepBack,
  Unrecorded,
  KeptChanged,
  PinnedToAnother,
  NothingToCallOff,
  NoCanaryYet,
  SwappedAlready,
  Count
};

/// Why a plugin is refused: what, where and what to do about it, in one sentence for the operator.
struct Refusal {
  RefusalCode code{};
  std::string text;

  friend bool operator==(const Refusal&, const Refusal&) = default;
};

template <class T>
using OrRefusal = boost::system::result<T, Refusal>;

/// The sentence of `code` about `plugin` (its name in plugins.toml; empty: about no plugin), its
/// `{}` filled with `details`, cleaned, in order. The number of details is the number of `{}`.
[[nodiscard]] Refusal
refuse(RefusalCode code, std::string_view plugin, std::initializer_list<std::string_view> details);

/// Details of a sentence: what the system says of an errno, and a file's permissions ("0644").
[[nodiscard]] std::string error_text(int number);
[[nodiscard]] std::string octal(unsigned mode);

} // namespace switchyard::host
