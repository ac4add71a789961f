"""Follows the order service's README, and tries the kinds of apps that packages.md permits."""
import re

from account import Account
from first_steps import require_free_ports
from pages import Command
from specs import add_packed_source
from terminal import Terminal

ORDERS_PORTS = (8181, 8182, 8183)

# The newest dependencies that packages.md permits, with the packages that no other app runs. The default journal uses SQLite.
FILE_BASED_APP = """
#:sdk Microsoft.NET.Sdk.Web
#:package Paxos.Hosting@*
#:package Paxos.AspNetCore@*
#:package Paxos.ZooKeeper@*
#:package Akka@1.5.*
#:package Akka.Cluster@1.5.*
#:package Akka.Hosting@1.5.*
#:package Akka.Persistence.Sql@1.5.*
#:package SQLitePCLRaw.bundle_e_sqlite3@3.*
using System.Net.Sockets;
using Akka.Hosting;
using Paxos.Actors;
using Paxos.AspNetCore;
using Paxos.Hosting;
using Paxos.ZooKeeper;

var builder = WebApplication.CreateBuilder(["--urls", "http://127.0.0.1:0"]);
var options = new PaxosOptions { SingleNode = true, TemporaryData = true, WaitUntilReady = true };
options.Setup = PaxosSetup.Empty.WithZooKeeper(new ZooKeeperOptions { Address = "127.0.0.1:8181" });
builder.Services.AddPaxos().AddAkka("app", akka => akka.WithPaxos(options));
builder.Services.AddAuthorizationBuilder().AddPolicy("all", policy => policy.RequireAssertion(_ => true));
var app = builder.Build();
app.MapPaxosAdmin("all");
await app.StartAsync();

var written = await app.Services.GetRequiredService<IPaxos>().Register<int>("count").WriteAsync(7);
var status = await new HttpClient().GetAsync($"{app.Urls.Single()}/paxos/v1/status");
var zooKeeper = new TcpClient("127.0.0.1", 8181).GetStream();
zooKeeper.Write("srvr"u8);
Console.WriteLine($"answers: {written.Value} {status.StatusCode} {new StreamReader(zooKeeper).ReadToEnd()}");
await app.StopAsync();
"""


def follow(account: Account, terminal: Terminal) -> None:
    require_free_ports((*ORDERS_PORTS, 4153, 4154, 4155))
    add_packed_source(account, terminal)
    file_based_app(account, terminal)
    order_service(account, terminal)


def file_based_app(account: Account, terminal: Terminal) -> None:
    page, folder = account.page('docs/guide/packages.md'), account.home / 'script'
    folder.mkdir()
    (folder / 'app.cs').write_text(page.quote('#:property PublishAot=false') + FILE_BASED_APP, encoding='utf-8')
    terminal.open(folder)
    printed = terminal.run(page.inline('dotnet run app.cs'))
    terminal.check('answers: 7 OK Zookeeper version' in printed, 'a file-based app serves with the newest dependencies', printed)


def order_service(account: Account, terminal: Terminal) -> None:
    terminal.open(account.clone)
    start, *calls = account.page('src/Samples/Orders/README.md').commands()
    terminal.start(start, ready='Copy c is process')
    terminal.until(lambda: all(terminal.succeeds(f'curl --fail http://127.0.0.1:{port}/ready') for port in ORDERS_PORTS), 'it serves')
    for call in calls:
        # The comment of a claim or a retirement begins with its answer.
        answer = re.search(r'/orders.* # (\w+)', call.line)
        terminal.run(Command(call.line, answer[1] if answer else None))
    terminal.until(lambda: terminal.succeeds(f'({calls[0].line}\n) | grep "The shop is closed"'), 'it refuses claims')
    terminal.stop_servers()
