/* The Windows programs that the tests need, in one: tool.exe VERB ARGUMENTS. It starts much faster than Deno. */
#include <windows.h>
#include <tlhelp32.h>
#include <stdio.h>

static SERVICE_STATUS_HANDLE service;
static BOOL deaf, slow, busy;
static HANDLE child;
static DWORD checkpoint;

static void report(DWORD state) {
  SERVICE_STATUS status = {SERVICE_WIN32_OWN_PROCESS, state, SERVICE_ACCEPT_STOP, 0, 0, checkpoint};
  SetServiceStatus(service, &status);
}

static DWORD WINAPI stop_slowly(void *unused) {
  for (; ++checkpoint < 25; Sleep(200)) report(SERVICE_STOP_PENDING);
  report(SERVICE_STOPPED);
  return 0;
}

static void WINAPI on_control(DWORD order) {
  if (order != SERVICE_CONTROL_STOP) return;
  if (busy) Sleep(3000);
  report(deaf || slow ? SERVICE_STOP_PENDING : SERVICE_STOPPED);
  if (slow) CreateThread(nullptr, 0, stop_slowly, nullptr, 0, nullptr);
}

static void WINAPI serve(DWORD count, wchar_t **words) {
  service = RegisterServiceCtrlHandlerW(words[0], on_control);
  report(SERVICE_RUNNING);
  /* Like pg_ctl, it reports a clean stop when its child has died. */
  if (child && WaitForSingleObject(child, INFINITE) == WAIT_OBJECT_0) report(SERVICE_STOPPED);
}

/* With `heard`, the program writes to the standard error of this one. */
static PROCESS_INFORMATION start(wchar_t *line, DWORD flags, BOOL heard) {
  STARTUPINFOW startup = {sizeof startup};
  if (heard) {
    startup.dwFlags = STARTF_USESTDHANDLES;
    startup.hStdOutput = startup.hStdError = GetStdHandle(STD_ERROR_HANDLE);
  }
  PROCESS_INFORMATION made;
  if (!CreateProcessW(nullptr, line, nullptr, nullptr, heard, flags, nullptr, nullptr, &startup, &made)) exit(1);
  return made;
}

/* Starts this program again, without a console, and without any handle or variable of its parent. */
static void start_daemon(wchar_t *verb, wchar_t *argument) {
  wchar_t self[MAX_PATH], line[1024];
  GetModuleFileNameW(nullptr, self, MAX_PATH);
  swprintf(line, 1024, L"\"%ls\" %ls \"%ls\"", self, verb, argument);
  SetEnvironmentVariableW(L"BATON_MARK", nullptr);
  start(line, DETACHED_PROCESS, FALSE);
}

static HANDLE process_named(wchar_t *name) {
  HANDLE all = CreateToolhelp32Snapshot(TH32CS_SNAPPROCESS, 0);
  PROCESSENTRY32W entry = {sizeof entry};
  for (BOOL more = Process32FirstW(all, &entry); more; more = Process32NextW(all, &entry)) {
    if (wcscmp(entry.szExeFile, name) == 0) return OpenProcess(PROCESS_ALL_ACCESS, FALSE, entry.th32ProcessID);
  }
  exit(1);
}

/* A system call of Linux, which Wine lets through. The observer of the demo knows processes as Linux does. */
static long long on_linux(long long call, long long first, long long second) {
  __asm__ volatile("syscall" : "+a"(call) : "D"(first), "S"(second) : "rcx", "r11", "memory");
  return call;
}
enum { GETPID = 39, KILL = 62 };

static int signal_app(int signal) {
  int pid = 0;
  FILE *file = fopen("pid", "r");
  if (file) fscanf(file, "%d", &pid), fclose(file);
  return pid > 1 && on_linux(KILL, pid, signal) == 0;
}

/* The service of the demo, with the arguments of its app.sh. */
static int app(wchar_t *verb, wchar_t *folder) {
  CreateDirectoryW(folder, nullptr);
  SetCurrentDirectoryW(folder);
  if (wcscmp(verb, L"stop") == 0) {
    signal_app(9);
    remove("pid");
  } else if (wcscmp(verb, L"start") == 0) {
    if (!signal_app(0)) start_daemon(L"app run", folder);
    while (!signal_app(0)) Sleep(10);
  } else {
    FILE *file = fopen("pid", "w");
    fprintf(file, "%d", (int)on_linux(GETPID, 0, 0));
    fclose(file);
    Sleep(INFINITE);
  }
  return 0;
}

#define IS(verb) (wcscmp(words[1], L"" verb) == 0)

int wmain(int count, wchar_t **words) {
  if (IS("app")) return app(words[2], words[3]);
  if (IS("daemon") || IS("hang")) start_daemon(L"sleep", words[2]);
  if (IS("sleep") || IS("hang")) Sleep(INFINITE);
  /* A wrapper: the work is done by a grandchild that outlives it. */
  if (IS("wrapper-service")) start_daemon(L"hang", L"wrapped");
  if (IS("parent-service")) child = start(wcsdup(L"tool.exe sleep child"), DETACHED_PROCESS, FALSE).hProcess;
  if (IS("late-service")) Sleep(3000);
  if (IS("spin")) for (volatile int forever = 1; forever;);
  if (wcsstr(words[1], L"service")) {
    busy = IS("busy-service");
    SERVICE_TABLE_ENTRYW table[] = {{L"", serve}, {0}};
    deaf = IS("deaf-service");
    slow = IS("slow-service");
    StartServiceCtrlDispatcherW(table);
  }
  /* Prints each further word on a line, in the code page that the first one names. */
  for (int at = 3; IS("print") && at < count; at++) {
    char text[4096];
    WideCharToMultiByte(_wtoi(words[2]), 0, words[at], -1, text, sizeof text, nullptr, nullptr);
    puts(text);
  }
  if (IS("copy")) for (int byte; (byte = getchar()) != EOF;) putchar(byte);
  /* Reads files for some milliseconds as a virus scanner does: nobody may write, rename or remove them. */
  if (IS("hold")) {
    for (int at = 3; at < count; at++) {
      while (CreateFileW(words[at], GENERIC_READ, FILE_SHARE_READ, nullptr, OPEN_EXISTING, 0, nullptr) == INVALID_HANDLE_VALUE) Sleep(1);
    }
    puts("held");
    fflush(stdout);
    Sleep(_wtoi(words[2]));
  }
  if (IS("suspend")) return ((LONG (*)(HANDLE))GetProcAddress(GetModuleHandleA("ntdll"), "NtSuspendProcess"))(process_named(words[2]));
  /* Delivers an event as Windows does: by a new thread in each process of the console. */
  if (IS("event")) {
    DWORD pids[64];
    FreeConsole();
    pids[0] = GetProcessId(process_named(words[2]));
    DWORD found = AttachConsole(pids[0]) ? GetConsoleProcessList(pids, 64) : 1;
    void *routine = GetProcAddress(GetModuleHandleA("kernelbase"), "CtrlRoutine");
    for (DWORD at = 0; at < found; at++) {
      if (pids[at] == GetCurrentProcessId()) continue;
      CreateRemoteThread(OpenProcess(PROCESS_ALL_ACCESS, FALSE, pids[at]), nullptr, 0, routine, (void *)_wtoi64(words[3]), 0, nullptr);
    }
  }
  /* Runs a command line in a console of its own, and in a job that ends with this process, as service wrappers do. */
  if (IS("wrap")) {
    HANDLE job = CreateJobObjectW(nullptr, nullptr);
    JOBOBJECT_EXTENDED_LIMIT_INFORMATION limits = {0};
    limits.BasicLimitInformation.LimitFlags = JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE | JOB_OBJECT_LIMIT_BREAKAWAY_OK;
    SetInformationJobObject(job, JobObjectExtendedLimitInformation, &limits, sizeof limits);
    PROCESS_INFORMATION made = start(words[2], CREATE_SUSPENDED | CREATE_NO_WINDOW, TRUE);
    AssignProcessToJobObject(job, made.hProcess);
    ResumeThread(made.hThread);
    DWORD status;
    WaitForSingleObject(made.hProcess, INFINITE);
    GetExitCodeProcess(made.hProcess, &status);
    return status;
  }
  return 0;
}
