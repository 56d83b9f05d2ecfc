/* The program of every Windows shape, and the administrator's tool. Like daemon.pl, it records twenty times a second
 * that it acts, writes a log line every second, and answers HTTP requests with the name of its server.
 *
 *   service GROUP ROLE [OPTION VALUE]...   runs as a Windows service
 *   run GROUP ROLE [OPTION VALUE]...       runs until it is killed
 *   probe GROUP ROLE                       succeeds if such a process runs
 *   start SERVICE, stop SERVICE            like net.exe on Windows; that of Wine does not wait
 *   sleep SECONDS
 *
 * Under the name sqlcmd.exe, it stands in for that client of SQL Server. The requests `GET /crash` and `GET /hang` are the
 * faults of those names.
 */
#include <winsock2.h>
#include <windows.h>
#include <stdio.h>

#define NEVER 0x7fffffffffffffffLL
enum { TICK_MS = 50, WAIT_HINT_MS = 3000, ADMIN_MS = 110000 };

static const char *group, *role;
static char server[16];
/* The options. Times are given in seconds. */
static int port;
static long long start_ms;   /* stays in START_PENDING for this long */
static long long stop_ms;    /* acts for this long after a stop request, and advances its checkpoint */
static long long handler_ms; /* spends this long in the handler of a stop request */
static long long replay_ms;  /* after a crash on any server, writes to its disk for this long, and serves nobody */
static int is_stuck;         /* after a stop request, stays in STOP_PENDING for ever */

static SERVICE_STATUS_HANDLE service;
static SRWLOCK reporting = SRWLOCK_INIT;
static volatile long long ends_ms = NEVER;
static volatile BOOL is_stopping, is_hung, is_replaying;

/* The time on the clock of the lab. */
static long long now_ms() {
  FILETIME time;
  GetSystemTimePreciseAsFileTime(&time);
  return (((long long)time.dwHighDateTime << 32) + time.dwLowDateTime) / 10000 - 11644473600000LL;
}

static void report(DWORD state) {
  static DWORD checkpoint;
  if (!service) return;
  AcquireSRWLockExclusive(&reporting);
  SERVICE_STATUS status = {SERVICE_WIN32_OWN_PROCESS, state};
  if (state == SERVICE_RUNNING) status.dwControlsAccepted = SERVICE_ACCEPT_STOP;
  if (state == SERVICE_START_PENDING || state == SERVICE_STOP_PENDING) {
    status.dwCheckPoint = ++checkpoint;
    status.dwWaitHint = WAIT_HINT_MS + handler_ms;
  }
  SetServiceStatus(service, &status);
  ReleaseSRWLockExclusive(&reporting);
}

static void WINAPI on_control(DWORD order) {
  if (order != SERVICE_CONTROL_STOP || is_stopping) return;
  is_stopping = TRUE;
  report(SERVICE_STOP_PENDING);
  Sleep(handler_ms);
  if (!is_stuck) ends_ms = now_ms() + stop_ms;
}

static HANDLE create(const char *path) {
  return CreateFileA(path, GENERIC_WRITE, FILE_SHARE_READ | FILE_SHARE_WRITE, nullptr, CREATE_ALWAYS, 0, nullptr);
}

static BOOL put(HANDLE file, const char *bytes, DWORD count) {
  DWORD written;
  return WriteFile(file, bytes, count, &written, nullptr);
}

/* Both servers see this file, as they would on a mirror disk. */
static const char *dirty_path() {
  static char path[MAX_PATH];
  snprintf(path, sizeof path, "C:\\host\\%s.dirty", group);
  return path;
}

static HANDLE presence(BOOL creates) {
  char name[128];
  snprintf(name, sizeof name, "Global\\shape-%s-%s", group, role);
  return creates ? CreateEventA(nullptr, TRUE, FALSE, name) : OpenEventA(SYNCHRONIZE, FALSE, name);
}

static void answer(SOCKET client) {
  char text[4096] = "";
  DWORD timeout_ms = 1000;
  setsockopt(client, SOL_SOCKET, SO_RCVTIMEO, (char *)&timeout_ms, sizeof timeout_ms);
  if (recv(client, text, sizeof text - 1, 0) <= 0) return;
  /* The first request of SQL Server's protocol gets the response that a login needs encryption. */
  if (text[0] == 0x12) return (void)send(client, "\4\1\0\17\0\0\1\0\1\0\6\0\1\377\3", 15, 0);
  if (strncmp(text, "GET /crash ", 11) == 0) {
    if (replay_ms) CloseHandle(create(dirty_path()));
    ExitProcess(1);
  }
  if (strncmp(text, "GET /hang ", 10) == 0) is_hung = TRUE;
  const char *status = is_replaying ? "503 Recovering" : is_stuck && is_stopping ? "503 Stopping" : "200 OK";
  send(client, text, sprintf(text, "HTTP/1.0 %s\r\nContent-Length: 3\r\n\r\n%s\n", status, server), 0);
}

static DWORD WINAPI serve(void *unused) {
  WSADATA library;
  WSAStartup(MAKEWORD(2, 2), &library);
  SOCKET listener = socket(AF_INET, SOCK_STREAM, 0);
  struct sockaddr_in address = {AF_INET, htons(port)};
  /* A second copy keeps acting, so that the lab sees it. */
  while (bind(listener, (struct sockaddr *)&address, sizeof address) != 0) Sleep(TICK_MS);
  listen(listener, SOMAXCONN);
  while (!is_hung) {
    SOCKET client = accept(listener, nullptr, nullptr);
    answer(client);
    closesocket(client);
  }
  return 0;
}

/* Writes 2 MB a second. */
static void replay() {
  static char block[100000];
  char path[MAX_PATH];
  snprintf(path, sizeof path, "C:\\shape\\%s.wal", group);
  HANDLE log = create(path);
  put(log, block, sizeof block);
  CloseHandle(log);
}

/* Each process has a file of its own, because Wine does not append atomically. */
static void record(long long at_ms, const char *phase, int lost_lines) {
  static HANDLE acts;
  static char run[32];
  char text[MAX_PATH];
  if (!acts) {
    snprintf(run, sizeof run, "%lld-%lu", at_ms, GetCurrentProcessId());
    snprintf(text, sizeof text, "C:\\host\\acts\\%s-%s", run, server);
    acts = create(text);
  }
  put(acts, text, sprintf(text, "%s %s %s %s %lld %s %d\n", group, role, server, run, at_ms, phase, lost_lines));
}

static void work() {
  FILE *name = fopen("C:\\shape\\server", "r");
  if (!name || fscanf(name, "%15s", server) != 1) ExitProcess(2);
  fclose(name);
  presence(TRUE);
  is_replaying = replay_ms && GetFileAttributesA(dirty_path()) != INVALID_FILE_ATTRIBUTES;
  long long began_ms = now_ms(), acted_ms = began_ms, second_ms = 0;
  BOOL is_open = FALSE;
  int lost_lines = 0;
  for (long long at_ms; (at_ms = now_ms()) < ends_ms || is_hung; Sleep(TICK_MS)) {
    if (is_hung) Sleep(INFINITE);
    record(acted_ms = at_ms, is_stopping ? "stopping" : "working", lost_lines);
    if (!is_open && at_ms >= began_ms + start_ms) {
      is_open = TRUE;
      if (port) CreateThread(nullptr, 0, serve, nullptr, 0, nullptr);
      report(SERVICE_RUNNING);
    }
    if (is_replaying && at_ms < began_ms + replay_ms) replay();
    else if (is_replaying) is_replaying = !DeleteFileA(dirty_path());
    if (at_ms < second_ms + 1000) continue;
    second_ms = at_ms;
    if (!service && !put(GetStdHandle(STD_OUTPUT_HANDLE), "working\r\n", 9)) lost_lines++;
    if (!is_open) report(SERVICE_START_PENDING);
    if (ends_ms != NEVER) report(SERVICE_STOP_PENDING);
  }
  /* An exit is no action, so it repeats the time of the last one. */
  record(acted_ms, "done", lost_lines);
}

static void WINAPI service_main(DWORD count, char **words) {
  service = RegisterServiceCtrlHandlerA(words[0], on_control);
  report(SERVICE_START_PENDING);
  work();
  report(SERVICE_STOPPED);
}

static int administer(const char *verb, const char *name) {
  BOOL starts = strcmp(verb, "start") == 0;
  SC_HANDLE manager = OpenSCManagerA(nullptr, nullptr, SC_MANAGER_CONNECT);
  SC_HANDLE it = OpenServiceA(manager, name, SERVICE_START | SERVICE_STOP | SERVICE_QUERY_STATUS);
  SERVICE_STATUS status = {0};
  if (!(starts ? StartServiceA(it, 0, nullptr) : ControlService(it, SERVICE_CONTROL_STOP, &status))) {
    DWORD error = GetLastError();
    const char *why = error == ERROR_SERVICE_ALREADY_RUNNING ? ", it has already been started" : "";
    printf("%s %s: error %lu%s\n", verb, name, error, why);
    return 2;
  }
  for (long long until_ms = now_ms() + ADMIN_MS; now_ms() < until_ms && QueryServiceStatus(it, &status); Sleep(100)) {
    if (status.dwCurrentState == SERVICE_STOPPED || (starts && status.dwCurrentState == SERVICE_RUNNING)) break;
  }
  if (status.dwCurrentState == (starts ? SERVICE_RUNNING : SERVICE_STOPPED)) return 0;
  printf("%s %s: it is in the state %lu\n", verb, name, status.dwCurrentState);
  return 2;
}

/* `target` is tcp:HOST,PORT. Like the real client, it exits with 1 whatever has kept it from logging in. */
static int sqlcmd(const char *target) {
  WSADATA library;
  WSAStartup(MAKEWORD(2, 2), &library);
  SOCKET connection = socket(AF_INET, SOCK_STREAM, 0);
  struct sockaddr_in address = {AF_INET, htons(atoi(strchr(target, ',') + 1))};
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  char text[256] = "GET / HTTP/1.0\r\n\r\n";
  if (connect(connection, (struct sockaddr *)&address, sizeof address) != 0) return puts("No connection."), 1;
  send(connection, text, strlen(text), 0);
  if (recv(connection, text, sizeof text - 1, 0) <= 0 || !strstr(text, " 200 ")) return puts("Not ready."), 1;
  if (GetFileAttributesA("C:\\shape\\refuses") != INVALID_FILE_ATTRIBUTES) return puts("Login failed."), 1;
  /* The output of the batch of the check `sql-server`, for a database that is online. */
  puts("baton:login\nbaton:state=0");
  return 0;
}

#define IS(at, word) (strcmp(words[at], word) == 0)

int main(int count, char **words) {
  if (count > 2 && strstr(words[0], "sqlcmd") && IS(1, "-S")) return sqlcmd(words[2]);
  if (count == 3 && IS(1, "sleep")) return Sleep(1000 * atoi(words[2])), 0;
  if (count == 3 && (IS(1, "start") || IS(1, "stop"))) return administer(words[1], words[2]);
  if (count < 4 || count % 2) return 2;
  group = words[2];
  role = words[3];
  for (int at = 4; at < count; at += 2) {
    int value = atoi(words[at + 1]);
    if (IS(at, "--port")) port = value;
    else if (IS(at, "--start")) start_ms = 1000 * value;
    else if (IS(at, "--stop")) stop_ms = 1000 * value;
    else if (IS(at, "--handler")) handler_ms = 1000 * value;
    else if (IS(at, "--replay")) replay_ms = 1000 * value;
    else if (IS(at, "--stuck")) is_stuck = value;
    else return 2;
  }
  if (IS(1, "probe")) return presence(FALSE) ? 0 : 1;
  if (IS(1, "run")) return work(), 0;
  SERVICE_TABLE_ENTRYA table[] = {{"", service_main}, {0}};
  return IS(1, "service") && StartServiceCtrlDispatcherA(table) ? 0 : 2;
}
