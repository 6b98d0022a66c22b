// Processes that crash, and what they leave.
#include <host/crash/boundary.hpp>
#include <host/crash/crash_box.hpp>
#include <host/crash/loaded_code.hpp>
#include <host/crash/sample.hpp>
#include <host/crash/stray_close.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <err.h>
#include <fcntl.h>
#include <filesystem>
#include <functional>
#include <pthread.h>
#include <thread>
#include <unistd.h>
#include <unwind.h>

extern "C" void __register_frame(void* table); // NOLINT: libgcc's

namespace switchyard::host {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

/// Machine code as a plugin's: mapped by itself, outside of this program.
class Code {
public:
  Code() {
#if defined(__x86_64__)
    constexpr unsigned char kReadsNull[] = {0x31, 0xc0, 0x8b, 0x00, 0xc3}; // xor; mov; ret
    constexpr unsigned char kCalls[] = {0x55, 0xff, 0xd7, 0x5d, 0xc3};     // call *rdi
#else
    constexpr unsigned char kReadsNull[] = {0x00, 0x00, 0x80, 0xd2, 0x00, 0x00, 0x40, 0xf9};
    constexpr unsigned char kCalls[] = {
        0xfd,
        0x7b,
        0xbf,
        0xa9,
        0x00,
        0x00,
        0x3f,
        0xd6,
        0xfd,
        0x7b,
        0xc1,
        0xa8,
        0xc0,
        0x03,
        0x5f,
        0xd6};
#endif
    auto* page = ::mmap(nullptr, kSize, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    std::memcpy(page, kReadsNull, sizeof kReadsNull);
    std::memcpy(static_cast<char*>(page) + 64, kCalls, sizeof kCalls);
    ::mprotect(page, kSize, PROT_READ | PROT_EXEC);
    __builtin___clear_cache(static_cast<char*>(page), static_cast<char*>(page) + kSize);
    begin = page;
  }

  ~Code() {
    ::munmap(begin, kSize);
  }

  Code(const Code&) = delete;
  Code& operator=(const Code&) = delete;

  void read_null() const {
    reinterpret_cast<void (*)()>(begin)();
  }

  void call(void (*function)()) const {
    reinterpret_cast<void (*)(void (*)())>(static_cast<char*>(begin) + 64)(function);
  }

  static constexpr std::size_t kSize = 4096;
#if defined(__x86_64__)
  static constexpr std::size_t kBehindTheCall = 64 + 3;
#else
  static constexpr std::size_t kBehindTheCall = 64 + 8;
#endif
  void* begin;
};

class CrashBox : public testing::Test {
protected:
  CrashBox() {
    auto pattern = (std::filesystem::temp_directory_path() / "crash-XXXXXX").string();
    directory = ::mkdtemp(pattern.data());
  }

  ~CrashBox() override { std::filesystem::remove_all(directory); }

  /// Runs `crash` in a process of its own. The signal that has ended it; its last words in `said`.
  int crash(const std::function<void()>& crash) {
    int words[2];
    EXPECT_EQ(::pipe(words), 0);
    const auto child = ::fork();
    if (child == 0) {
      ::dup2(words[1], STDERR_FILENO);
      ::alarm(60);
      for (const int fatal : {SIGSEGV, SIGBUS, SIGABRT})
        std::signal(fatal, SIG_DFL); // a sanitizer has its own
      if (!install_crash_box(file())) ::_exit(1);
      crash();
      ::_exit(0);
    }
    ::close(words[1]);
    char buffer[4096];
    for (ssize_t got = 0; (got = ::read(words[0], buffer, sizeof buffer)) > 0;)
      said.append(buffer, static_cast<std::size_t>(got));
    ::close(words[0]);
    int status = 0;
    ::waitpid(child, &status, 0);
    return WIFSIGNALED(status) ? WTERMSIG(status) : -WEXITSTATUS(status);
  }

  [[nodiscard]] std::string file() const { return directory + "/crash"; }

  std::string directory;
  std::string said;
};

TEST_F(CrashBox, WritesThroughNoLink) {
  const auto elsewhere = directory + "/elsewhere";
  std::filesystem::create_symlink(elsewhere, file());
  EXPECT_EQ(crash([] {}), -1);
  EXPECT_FALSE(std::filesystem::exists(elsewhere));
}

TEST_F(CrashBox, NamesThePluginWhoseCodeRan) {
  const Code code;
  EXPECT_EQ(
      crash([&] {
        const LoadedCode other{&directory, 1, 0, "other", 1, "ff"};
        const LoadedCode loaded{code.begin, Code::kSize, 0, "netrpc", 3, "abcd"};
        const BoundaryCrossed crossed{"serve()", "netrpc"};
        code.read_null();
      }),
      SIGSEGV);
  EXPECT_THAT(said, HasSubstr("switchyard: crashed signal=11 (SIGSEGV) thread="));
  EXPECT_THAT(said, HasSubstr(" in plugin netrpc generation 3 at offset 0x"));
  EXPECT_THAT(said, HasSubstr(" sha256=abcd; last call into a plugin: serve() of plugin netrpc\n"));
  EXPECT_EQ(read_crash_record(file()), (CrashRecord{"netrpc", 3, "abcd", SIGSEGV, "serve()"}));
}

TEST_F(CrashBox, FindsThePluginThatHasCalledWhatCrashed) {
  const Code code;
  EXPECT_EQ(
      crash([&] {
        const LoadedCode loaded{code.begin, Code::kSize, 0, "netrpc", 3, "abcd"};
        code.call([] { std::abort(); });
      }),
      SIGABRT);
  EXPECT_THAT(said, HasSubstr("signal=6 (SIGABRT)"));
  EXPECT_THAT(said, HasSubstr(" in a call of plugin netrpc generation 3 at offset 0x4"));
  EXPECT_THAT(said, HasSubstr("; no call into a plugin was under way on this thread\n"));
  EXPECT_EQ(read_crash_record(file()), (CrashRecord{"netrpc", 3, "abcd", SIGABRT, ""}));
}

TEST_F(CrashBox, TakesNoCallThatHasEndedForOneUnderWay) {
  const Code code;
  const Code other;
  static char* returned_to = nullptr;
  returned_to = static_cast<char*>(other.begin) + Code::kBehindTheCall;
  crash([&] {
    const LoadedCode loaded{code.begin, Code::kSize, 0, "netrpc", 3, "abcd"};
    const LoadedCode bystander{other.begin, Code::kSize, 0, "other", 1, "ff"};
    code.call([] {
      [[maybe_unused]] char* const volatile left_on_the_stack = returned_to;
      std::abort();
    });
  });
  EXPECT_THAT(said, HasSubstr(" in a call of plugin netrpc "));
}

// The unwinder faults at the second.
TEST_F(CrashBox, FindsThePluginThatHasCalledThroughAWildPointer) {
  const Code code;
  for (const std::uintptr_t wild : {0U, 0x1000U}) {
    const auto call = [&] {
      const LoadedCode loaded{code.begin, Code::kSize, 0, "netrpc", 3, "abcd"};
      code.call(reinterpret_cast<void (*)()>(wild)); // NOLINT: that is the fault
    };
    EXPECT_EQ(crash(call), SIGSEGV);
    EXPECT_EQ(read_crash_record(file()), (CrashRecord{"netrpc", 3, "abcd", SIGSEGV, ""})) << wild;
  }
}

// libgcc reads what was registered under its lock, at the first search behind that.
TEST_F(CrashBox, EndsAlthoughTheUnwinderIsHeldByWhatHasCrashed) {
  const Code frames;
  const auto under_its_lock = [&] {
    __register_frame(frames.begin);
    ::mprotect(frames.begin, Code::kSize, PROT_NONE);
    _Unwind_Backtrace([](_Unwind_Context*, void*) { return _URC_NO_REASON; }, nullptr);
  };
  EXPECT_EQ(crash(under_its_lock), SIGSEGV);
  EXPECT_TRUE(read_crash_record(file()));
}

TEST_F(CrashBox, NamesThePluginThatHasLeftNoFrame) {
  const Code code;
  crash([&] {
    const LoadedCode loaded{code.begin, Code::kSize, 0, "netrpc", 3, "abcd"};
    noted(code.begin);
    std::abort();
  });
  EXPECT_EQ(read_crash_record(file()), (CrashRecord{"netrpc", 3, "abcd", SIGABRT, ""}));
}

TEST_F(CrashBox, MakesACrashOfAnExitOnTheMainThreadToo) {
  const Code code;
  const auto leave = [&] {
    const LoadedCode loaded{code.begin, Code::kSize, 0, "netrpc", 3, "abcd"};
    make_exit_a_crash();
    code.call([] { std::exit(0); });
  };
  EXPECT_EQ(crash(leave), SIGABRT);
  EXPECT_EQ(read_crash_record(file()), (CrashRecord{"netrpc", 3, "abcd", SIGABRT, ""}));
}

TEST_F(CrashBox, MakesACrashOfEveryWayToExitThatRunsHandlers) {
  for (void (*leave)() : {+[] { std::quick_exit(0); }, +[] { ::errx(0, "inside of libc"); }}) {
    const auto while_serving = [&] {
      make_exit_a_crash();
      leave();
    };
    EXPECT_EQ(crash(while_serving), SIGABRT);
  }
}

// As a worker does whose memory was freed right after pthread_cancel().
TEST_F(CrashBox, TellsOfAThreadThatIsBeingCancelled) {
  const Code code;
  const auto cancelled = [&] {
    const LoadedCode loaded{code.begin, Code::kSize, 0, "netrpc", 3, "abcd"};
    ::pthread_cancel(::pthread_self());
    code.read_null();
  };
  EXPECT_EQ(crash(cancelled), SIGSEGV);
  EXPECT_THAT(said, HasSubstr(" in plugin netrpc generation 3 "));
  EXPECT_EQ(read_crash_record(file()), (CrashRecord{"netrpc", 3, "abcd", SIGSEGV, ""}));
}

TEST_F(CrashBox, OutlastsTheCrashOfAChildThatSharesItsMemory) {
  const Code code;
  const auto after_its_child = [&] {
    const LoadedCode loaded{code.begin, Code::kSize, 0, "netrpc", 3, "abcd"};
    if (::vfork() == 0) code.read_null(); // NOLINT: as a plugin might
    code.read_null();
  };
  EXPECT_EQ(crash(after_its_child), SIGSEGV);
  EXPECT_EQ(read_crash_record(file()), (CrashRecord{"netrpc", 3, "abcd", SIGSEGV, ""}));
}

TEST_F(CrashBox, BlamesNobodyForWhatIsNobodys) {
  const Code code;
  EXPECT_EQ(
      crash([&] {
        { const LoadedCode gone{code.begin, Code::kSize, 0, "netrpc", 3, "abcd"}; }
        code.read_null();
      }),
      SIGSEGV);
  EXPECT_THAT(said, HasSubstr(" outside of every plugin at 0x"));
  EXPECT_EQ(read_crash_record(file()), (CrashRecord{"", 0, "", SIGSEGV, ""}));
}

TEST_F(CrashBox, LeavesASignalThatIsSentAsItIs) {
  EXPECT_EQ(crash([] { ::kill(::getpid(), SIGBUS); }), SIGBUS);
  EXPECT_THAT(said, HasSubstr("signal=7 (SIGBUS)"));
}

TEST_F(CrashBox, DoesNotGoOnBehindABreakpoint) {
#if defined(__x86_64__)
  EXPECT_EQ(crash([] { __asm__("int3"); }), SIGTRAP);
#else
  EXPECT_EQ(crash([] { __asm__("brk #0"); }), SIGTRAP);
#endif
  EXPECT_THAT(said, HasSubstr("signal=5 (SIGTRAP)"));
}

TEST_F(CrashBox, TellsOfASystemCallThatWasRefused) {
  EXPECT_EQ(crash([] { ::raise(SIGSYS); }), SIGSYS);
  EXPECT_THAT(said, HasSubstr("(SIGSYS)"));
}

TEST_F(CrashBox, HasRoomForItsRecordBeforeTheDiskIsFull) {
  EXPECT_EQ(crash([] {}), 0);

  struct stat made {};

  ASSERT_EQ(::stat(file().c_str(), &made), 0);
  EXPECT_GT(made.st_blocks, 0);
}

TEST_F(CrashBox, LeavesNothingWhenNothingHappens) {
  EXPECT_EQ(crash([] {}), 0);
  EXPECT_EQ(read_crash_record(file()), std::nullopt);
  EXPECT_EQ(read_crash_record(directory + "/none"), std::nullopt);
}

TEST(Boundary, GoesBackToTheOneBefore) {
  {
    const BoundaryCrossed outer{"serve()", "a"};
    {
      const BoundaryCrossed inner{"a timer's function", "b"};
      EXPECT_STREQ(current_boundary.plugin, "b");
    }
    EXPECT_STREQ(current_boundary.function, "serve()");
  }
  EXPECT_STREQ(current_boundary.function, "");
}

TEST(CrashRecordText, IsWholeOrNothing) {
  EXPECT_TRUE(parse_crash_record("plugin=a generation=1 sha256=b signal=11 function=serve()\n"));
  for (const auto* text :
       {"",
        "\n",
        "plugin=a",
        "plugin=a generation=1 sha256=b signal=11 function=serve()",
        "plugin=a generation=x sha256=b signal=11 function=\n",
        "plugin=a generation=1 sha256=b signal=99999999999 function=\n",
        "generation=1 plugin=a sha256=b signal=11 function=\n",
        "plugin=a generation=1 sha256=b signal=11 function=\nmore"})
    EXPECT_EQ(parse_crash_record(text), std::nullopt) << text;
}

/// A thread that is busy in something that the code of a plugin has called.
class Sample : public testing::Test {
protected:
  pid_t start(bool takes_signals) {
    busy_ = 0;
    thread_ = std::jthread{[this, takes_signals] {
      sigset_t all;
      sigfillset(&all);
      if (!takes_signals) ::pthread_sigmask(SIG_BLOCK, &all, nullptr);
      code_.call([] {
        for (busy_ = ::gettid(); busy_ != 0;)
          std::this_thread::yield();
      });
    }};
    while (busy_ == 0)
      std::this_thread::yield();
    return busy_;
  }

  void stop() {
    busy_ = 0;
    thread_ = {};
  }

  ~Sample() override { stop(); }

private:
  static inline std::atomic<pid_t> busy_;
  const Code code_;
  const LoadedCode loaded_{code_.begin, Code::kSize, 0x1000, "netrpc", 3, "abcd"};
  std::jthread thread_;
};

TEST_F(Sample, FindsThePluginOfAnotherThread) {
  const auto place = sample(start(true));
  ASSERT_TRUE(place);
  EXPECT_STREQ(place->plugin.data(), "netrpc");
  EXPECT_EQ(place->generation, 3U);
  EXPECT_THAT(place->offset, testing::AllOf(testing::Ge(0x1040U), testing::Lt(0x1050U)));
}

TEST_F(Sample, GivesUpOnAThreadThatTakesNoSignal) {
  EXPECT_FALSE(sample(start(false)));
  stop();
  EXPECT_TRUE(sample(start(true)));
}

class StrayClose : public CrashBox {
protected:
  static constexpr int kNotOpen = 900;

  /// What a process says that does `closes`, which returns whether they have ended as they must.
  std::string said_of(const std::function<bool()>& closes) {
    EXPECT_EQ(
        crash([&] {
          tell_stray_closes("<3>");
          if (!closes()) ::_exit(1);
        }),
        0);
    return said;
  }

  static bool fails(int descriptor) { return ::close(descriptor) == -1 && errno == EBADF; }
};

TEST_F(StrayClose, NamesThePluginThatHasCalled) {
  const Code code;
  const auto line = said_of([&] {
    const LoadedCode loaded{code.begin, Code::kSize, 0, "netrpc", 3, "abcd"};
    const BoundaryCrossed crossed{"serve()", "other"};
    code.call([] { ::close(kNotOpen); });
    return true;
  });
  EXPECT_THAT(line, StartsWith("<3>switchyard: closed what was not open descriptor=900 thread="));
  EXPECT_THAT(line, HasSubstr(" in a call of plugin netrpc generation 3 at offset 0x4"));
  EXPECT_THAT(line, HasSubstr("; last call into a plugin: serve() of plugin other\n"));
}

TEST_F(StrayClose, BlamesNoPluginThatIsOnlyLoaded) {
  const Code code;
  const auto line = said_of([&] {
    const LoadedCode loaded{code.begin, Code::kSize, 0, "netrpc", 3, "abcd"};
    return fails(kNotOpen);
  });
  EXPECT_THAT(line, HasSubstr(" outside of every plugin"));
}

TEST_F(StrayClose, IsNotToldAgainAtOnce) {
  const auto lines = said_of([] { return fails(kNotOpen) && fails(kNotOpen + 1); });
  EXPECT_THAT(lines, AllOf(HasSubstr("descriptor=900"), Not(HasSubstr("descriptor=901"))));
}

TEST_F(StrayClose, IsToldNextTimeWhenStandardErrorHadNoRoom) {
  const auto lines = said_of([] {
    const int heard = ::dup(STDERR_FILENO);
    int unread[2];
    if (::pipe2(unread, O_NONBLOCK) != 0) return false;
    while (::write(unread[1], "........", 8) > 0) {
    }
    return ::dup2(unread[1], STDERR_FILENO) >= 0 && fails(kNotOpen) &&
           ::dup2(heard, STDERR_FILENO) >= 0 && fails(kNotOpen + 1);
  });
  EXPECT_THAT(lines, HasSubstr("descriptor=901"));
}

TEST_F(StrayClose, IsNeitherASoundOneNorOneOfNothing) {
  EXPECT_EQ(said_of([] { return ::close(::dup(STDERR_FILENO)) == 0 && fails(-1); }), "");
}

TEST_F(StrayClose, OfAPluginsChildIsNotTold) {
  const auto in_a_child = [] {
    const auto child = ::fork();
    if (child == 0) ::_exit(fails(kNotOpen) ? 0 : 1);
    int status = -1;
    return ::waitpid(child, &status, 0) == child && status == 0;
  };
  EXPECT_EQ(said_of(in_a_child), "");
}

} // namespace
} // namespace switchyard::host
