/**
 * The services of the lab: Debian's packages, with only the settings that a user would have to make.
 *
 * @module
 */
import { RECIPES } from "../../../core/features/setup/init/recipes.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import { RELEASE, RELEASES } from "../../kit/guests/image.ts";
import { addressOf } from "../../kit/guests/network.ts";
import {
  DOWNLOAD,
  DOWNLOAD_PATH,
  HTTP,
  INSERT,
  MYSQL,
  type Protocol,
  query,
  SMB,
  SQL,
  SQL_WRITES,
} from "./protocols.ts";
import { SESSIONS, type Workload } from "./sessions.ts";

/** The address that moves. */
export const ADDRESS = "10.77.0.100";
/** The interval of every check, in milliseconds. */
export const CHECK_MS = 1_000;

/** The file with the password of a check. */
export const PASSWORD_FILE = "/etc/baton/checker.password";

/** A service, and its configuration for Baton. */
export interface Service {
  protocol: Protocol;
  /** Matches the command line of its main process. */
  processes: RegExp;
  /** Sets a server up. `etcd` is the host and port of a store. */
  prepare?(guest: Guest, etcd: string): Promise<unknown>;
  /** The example configuration that serves as its `cluster.yaml`. */
  recipe?: string | undefined;
  /** Without one: the keys of its resource, which comes before the address. */
  resource?: string;
  /** Further keys of the group. */
  group?: string;
  /** True if the group has the long lease, and so has to keep running through every short network outage. */
  ridesOutBlips: boolean;
  /** If Baton tracks all its processes: the commands that start and stop it without Baton. */
  byHand?: { start: string; stop: string } | undefined;
  /** If it runs on both servers and chooses a leader by itself: commands for the standby. */
  elects?: { isReady: string; takeOver: string };
  /** The size of its mirror disk, which needs guests with kernels of their own. */
  mirrorMb?: number;
  /** The events that it goes through besides the basic ones, or besides those of all scored services. */
  events?: readonly string[];
  /** The clients that fill it in the event `limit`; default: idle ones of its `protocol`. */
  crowd?: Protocol;
  /** If its usual connection limit is out of the lab's reach: the commands that lower and restore it for a SIGHUP. */
  limit?: { lower: string; restore: string };
  /** Present if it goes through all events of the scorecard. */
  scored?: Scored;
}

/** The details of a service that the events of the scorecard need. Commands run on a server. */
interface Scored {
  unit: string;
  package: string;
  workload: Workload;
  /** Returns whether the journal shows a graceful shutdown of this main process. */
  stoppedCleanly(journal: string, pid: number): boolean;
  /** Returns a command that sets the port for the next start. */
  listenOn(port: number): string;
  /** The keys of a check that logs in as `checker`, with the password `secret`. */
  login: string;
  /** Its resource agent for Pacemaker, with the parameters of the agent and of its monitor. */
  agent: { type: string; values: Record<string, string>; depth?: string };
  expirePassword(servers: readonly Guest[]): Promise<unknown>;
}

const VERSION = RELEASES[RELEASE].postgresql;

export const POSTGRES = {
  bin: `/usr/lib/postgresql/${VERSION}/bin`,
  data: `/var/lib/postgresql/${VERSION}/main`,
  settings: `/etc/postgresql/${VERSION}/main`,
} as const;

const UNITS = "/etc/systemd/system";
const PAGE = "mkdir -p /srv/web && echo '<html></html>' >/srv/web/index.html";

/** Every recipe goes through these events. */
const OF_RECIPES = ["limit", "hang"];

/** The part of nginx's settings that serves the download, and a command that creates it below `root`. */
const SLOW_LOCATION = `location ${DOWNLOAD_PATH} { limit_rate 10k; sendfile off; }`;
const makeDownload = (root: string): string => `mkdir -p ${root}/cgi-bin && truncate -s 10M ${root}${DOWNLOAD_PATH}`;

/** Returns a check that only connects. */
function check({ port }: Protocol): string {
  return `check: { type: tcp, port: ${port}, interval: ${CHECK_MS}ms }`;
}

function unit(name: string, protocol: Protocol, parts = ""): Omit<Service, "processes"> {
  return {
    protocol,
    resource: `type: service, service: ${name}, ${check(protocol)}`,
    ridesOutBlips: true,
    byHand: { start: `systemctl start ${name}`, stop: `systemctl stop ${name} ${parts}` },
  };
}

function script(start: string, stop: string, protocol: Protocol): Pick<Service, "protocol" | "resource"> {
  return { protocol, resource: `type: script, start: [${start}], stop: [${stop}], ${check(protocol)}` };
}

const postgresql = {
  ...unit("postgresql", SQL, `postgresql@${VERSION}-main`),
  processes: /^\S+\/postgres -D/,
  prepare: (guest: Guest) =>
    guest.run(`cd ${POSTGRES.settings} && echo "listen_addresses = '*'" >conf.d/lab.conf &&
      echo 'host all all 10.76.0.0/14 trust' >>pg_hba.conf`),
} satisfies Service;

/** Each session reads this many pages of its own: together 94 of the 128 MB of shared buffers. */
const PAGES = 240;

const scoredPostgresql: Service = {
  ...postgresql,
  // Each server has a database of its own, so the recipe loses its mirror and the commands that prepare it.
  recipe: RECIPES.postgresql!.replace(/^(?:#|.*mirror-disk).*\n/gm, ""),
  events: [...OF_RECIPES, "lock", "pgbench"],
  async prepare(guest) {
    await postgresql.prepare(guest);
    await guest.run(
      `cd ${POSTGRES.settings} && printf '%s\\n' "log_destination = syslog" "max_connections = 400" >>conf.d/lab.conf &&
setpriv --reuid postgres --regid postgres --init-groups ${POSTGRES.bin}/postgres --single -D . -c exit_on_error=on <<END
create table orders (placed timestamptz)
create table stock with (fillfactor = 10) as select repeat('x', 500) from generate_series(1, ${PAGES * SESSIONS})
vacuum freeze analyze stock
create role checker login password 'secret'
create table customers (name text)
grant select on customers to checker
END`,
      300_000,
    );
  },
  scored: {
    unit: "postgresql",
    package: `postgresql-${VERSION}`,
    workload: {
      protocol: SQL_WRITES,
      open: (index) =>
        query(
          `select count(*) from stock where ctid >= '(${index * PAGES},0)' and ctid < '(${(index + 1) * PAGES},0)'`,
          true,
        ),
      transaction: { begin: query(`begin; ${INSERT}`), commit: query("commit") },
    },
    stoppedCleanly(journal, pid) {
      const logged = (text: string) => new RegExp(`postgres\\[${pid}\\].*(${text})`).test(journal);
      return logged("database system is shut down") && !logged("immediate shutdown|abnormal database");
    },
    listenOn: (port) => `sed -i 's/^port = [0-9]*/port = ${port}/' ${POSTGRES.settings}/postgresql.conf`,
    login: `type: postgresql, user: checker, password: "file:${PASSWORD_FILE}"`,
    agent: {
      type: "pgsql",
      values: {
        pgctl: `${POSTGRES.bin}/pg_ctl`,
        pgdata: POSTGRES.data,
        pgdb: "postgres",
        socketdir: "/var/run/postgresql",
        config: `${POSTGRES.settings}/postgresql.conf`,
      },
    },
    expirePassword: ([guest]) =>
      guest!.run(`${POSTGRES.bin}/psql -h ${ADDRESS} -U postgres -c "alter role checker valid until '2000-01-01'"`),
  },
};

const scoredNginx: Service = {
  ...unit("nginx", HTTP),
  recipe: RECIPES.nginx,
  processes: /^nginx: master/,
  events: OF_RECIPES,
  crowd: DOWNLOAD,
  limit: {
    lower: `${makeDownload("/var/www/html")} && sed -Ei.usual 's/(worker_processes) .*/\\1 1;/
      s/(worker_connections) .*/\\1 128;/' /etc/nginx/nginx.conf`,
    restore: "mv /etc/nginx/nginx.conf.usual /etc/nginx/nginx.conf",
  },
  // With its default limits, nginx itself would close connections during a long event.
  prepare: (guest) =>
    guest.run(`cd /etc/nginx && echo 'checker:{PLAIN}secret' >users &&
    echo 'keepalive_timeout 1h; keepalive_requests 1000000;' >conf.d/lab.conf &&
    echo 'error_log syslog:server=unix:/dev/log notice;' >>nginx.conf && echo ok >/var/www/html/private &&
    sed -i 's|^\\sserver_name _;|& location /private { auth_basic lab; auth_basic_user_file users; } ${SLOW_LOCATION}|' sites-available/default`),
  scored: {
    unit: "nginx",
    package: "nginx",
    workload: { protocol: HTTP, open: () => HTTP.request(0) },
    stoppedCleanly: (journal, pid) => journal.includes(` ${pid}#${pid}: exit\n`),
    listenOn: (port) => `sed -i 's/[0-9]* default_server/${port} default_server/' /etc/nginx/sites-available/default`,
    // At depth 10 the monitor fetches a page, as Baton's check does.
    agent: {
      type: "nginx",
      values: { configfile: "/etc/nginx/nginx.conf", status10url: "http://127.0.0.1/", status10regex: "nginx" },
      depth: "10",
    },
    login: 'type: tcp, port: 80, expect: "200 OK", ' +
      `send: "GET /private HTTP/1.0\\r\\nAuthorization: Basic ${btoa("checker:secret")}\\r\\n\\r\\n"`,
    expirePassword: (servers) => Promise.all(servers.map((guest) => guest.run(": >/etc/nginx/users"))),
  },
};

function asPostgres(command: string): string {
  const line = command.replaceAll("pg_ctl", `${POSTGRES.bin}/pg_ctl -D ${POSTGRES.settings}`);
  return `su, "-", postgres, -c, "${line}"`;
}

/** A web server with namespaces and a cgroup of its own. */
async function makeContainer(guest: Guest): Promise<void> {
  const mayBind = ["CAP_NET_BIND_SERVICE"];
  const bundle = {
    ociVersion: "1.0.0",
    root: { path: "/srv", readonly: true },
    process: {
      args: ["/usr/sbin/nginx", "-c", "/nginx.conf", "-e", "stderr"],
      cwd: "/",
      user: { uid: 0, gid: 0 },
      capabilities: { bounding: mayBind, effective: mayBind, permitted: mayBind },
    },
    mounts: [
      { destination: "/proc", type: "proc", source: "proc" },
      ...["/dev", "/var/lib/nginx"].map((destination) => ({ destination, type: "tmpfs" })),
      ...["/usr", "/etc"].map((source) => ({ destination: source, source, type: "bind", options: ["rbind"] })),
    ],
    linux: { cgroupsPath: "/containers/web", namespaces: ["pid", "ipc", "uts", "mount"].map((type) => ({ type })) },
  };
  await guest.write("/opt/web/config.json", JSON.stringify(bundle));
  await guest.write(
    "/srv/nginx.conf",
    `user root; daemon off; master_process off; pid /dev/nginx.pid;
events { worker_connections 128; }
http { access_log off; server { listen 80; root /web; ${SLOW_LOCATION} } }\n`,
  );
  await guest.run(`${PAGE} && ${makeDownload("/srv/web")} && cp -P /lib* /srv`);
}

/** Like `docker stop`. Baton itself kills only the containers of an engine. */
const STOP_CONTAINER = "crun kill web TERM; timeout 10 tail -s 0.05 --pid $MAINPID -f /dev/null || crun kill web KILL";
const REMOVE_CONTAINER = "! crun state web || crun delete --force web";
const IN_CONTAINER = /^\/usr\/sbin\/nginx -c/;

/** The first server starts with the database of the package. */
async function startPatroni(guest: Guest, etcd: string): Promise<void> {
  const data = "/var/lib/postgresql/patroni";
  await guest.write(
    "/etc/patroni/config.yml",
    `scope: lab
name: ${guest.name}
etcd3: { host: "${etcd}" }
restapi: { listen: "0.0.0.0:8008", connect_address: "${guest.ip}:8008" }
bootstrap: { dcs: { postgresql: { use_pg_rewind: true } } }
postgresql:
  listen: 0.0.0.0:5432
  connect_address: ${guest.ip}:5432
  bin_dir: ${POSTGRES.bin}
  data_dir: ${data}
  authentication: { superuser: { username: postgres }, replication: { username: postgres } }
  basebackup: { checkpoint: fast }
  pg_hba: [local all all trust, host all all all trust, host replication all all trust]
`,
  );
  if (guest.number === 1) {
    await guest.run(`cp -a ${POSTGRES.data} ${data} && install -o postgres /dev/null ${data}/postgresql.conf`);
  } else {
    await guest.up(patroniCheck("primary", addressOf(1)), 300_000);
  }
  await guest.enable("patroni");
  await guest.up(patroniCheck(guest.number === 1 ? "primary" : "replica"), 300_000);
}

function patroniCheck(role: string, host = "127.0.0.1"): string {
  return `busybox wget -qO- http://${host}:8008/${role}`;
}

/** All services by their names, those that take longest first. */
export const SERVICES: Readonly<Record<string, Service>> = {
  "slow-start": {
    ...unit("slow", HTTP),
    processes: /^(sleep 60|busybox httpd)/,
    async prepare(guest) {
      const start = "sh -c 'sleep 60; exec busybox httpd -f -h /srv/web'";
      await guest.write(`${UNITS}/slow.service`, `[Service]\nExecStart=${start}\n`);
      await guest.run(PAGE);
    },
  },
  "patroni": {
    protocol: SQL,
    processes: postgresql.processes,
    prepare: startPatroni,
    recipe: RECIPES.patroni,
    events: OF_RECIPES,
    ridesOutBlips: true,
    elects: {
      isReady: `${patroniCheck("replica")} && pgrep -f "^postgres: .*walreceiver"`,
      takeOver: "patronictl -c /etc/patroni/config.yml switchover --force --candidate $HOSTNAME",
    },
  },
  "postgresql-slow-stop": {
    ...postgresql,
    group: "stopTime: 25s",
    async prepare(guest) {
      await postgresql.prepare(guest);
      const stop = (await guest.run("grep ^ExecStop= /lib/systemd/system/postgresql@.service")).trim();
      const slow = `[Service]\nExecStop=\nExecStop=sleep 20\n${stop}\n`;
      await guest.write(`${UNITS}/postgresql@.service.d/slow.conf`, slow);
    },
  },
  "postgresql": scoredPostgresql,
  "postgresql-mirror": { ...scoredPostgresql, recipe: RECIPES.postgresql, mirrorMb: 320, events: [] },
  "postgresql-su": {
    ...script(
      asPostgres("pg_ctl -l /var/log/postgresql/su.log start"),
      asPostgres("pg_ctl stop || ! pg_ctl status"),
      SQL,
    ),
    processes: postgresql.processes,
    prepare: postgresql.prepare,
    ridesOutBlips: false,
  },
  "container": {
    ...unit("web", HTTP),
    byHand: undefined,
    recipe: RECIPES.container,
    processes: IN_CONTAINER,
    events: OF_RECIPES,
    crowd: DOWNLOAD,
    async prepare(guest) {
      await makeContainer(guest);
      // The lab's containers share one quota of kernel keyrings.
      const commands =
        `ExecStart=crun run --no-new-keyring -b /opt/web web\nExecStop=-sh -c '${STOP_CONTAINER}'\nExecStopPost=sh -c '${REMOVE_CONTAINER}'`;
      await guest.write(`${UNITS}/web.service`, `[Service]\n${commands}\n`);
    },
  },
  "samba": {
    ...unit("smbd", SMB),
    recipe: RECIPES.samba,
    processes: /^(\/usr\/sbin\/smbd|smbd: )/,
    events: OF_RECIPES,
    prepare: (guest) => guest.run("sed -i '/^.global.$/a max smbd processes = 100' /etc/samba/smb.conf"),
  },
  "mariadb": {
    ...unit("mariadb", MYSQL),
    // It can't serve before the commands of its recipe have run.
    byHand: undefined,
    // Each server has a database of its own, so the recipe loses its mirror and the commands that prepare it.
    recipe: RECIPES.mysql!.replace(/^.*(?:\/var\/lib\/mysql|mirror create).*\n/gm, "").replace(" drbd-utils", ""),
    processes: /^\/usr\/sbin\/mariadbd/,
    events: OF_RECIPES,
    prepare: (guest) =>
      guest.run(
        `systemctl start mariadb && mariadb -e 'create database lab; create table lab.orders (placed datetime);
        create user lab; grant all on lab.* to lab'`,
        300_000,
      ),
  },
  "haproxy": {
    ...unit("haproxy", HTTP),
    // It can't serve before the commands of its recipe have run.
    byHand: undefined,
    recipe: RECIPES.haproxy!.replace("10.0.3.10:8080", "127.0.0.1:8080"),
    processes: /^\/usr\/sbin\/haproxy /,
    events: OF_RECIPES,
    crowd: DOWNLOAD,
    async prepare(guest) {
      const backend =
        "[Service]\nExecStart=busybox httpd -f -p 8080 -h /srv/web\n[Install]\nWantedBy=multi-user.target\n";
      await guest.write(`${UNITS}/backend.service`, backend);
      // The probe for an overlap asks each server at its own address.
      const probe = `frontend probe\n  bind ${addressOf(guest.number, "shell")}:80\n  default_backend app`;
      await guest.run(`${PAGE} && echo '${probe}' >>/etc/haproxy/haproxy.cfg`);
      await guest.run("sed -i '/^global$/a maxconn 64' /etc/haproxy/haproxy.cfg");
      const download = `$| = 1; print "Content-Type: text/plain\\r\\n\\r\\n"; sleep 1 while print "x" x 10_000`;
      await guest.write(`/srv/web${DOWNLOAD_PATH}`, `#!/usr/bin/perl\n${download}\n`, "755");
      await guest.enable("backend");
    },
  },
  "nginx": scoredNginx,
};
