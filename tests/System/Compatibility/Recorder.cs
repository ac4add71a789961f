// record.sh compiles this program with an earlier release. SERVICES is defined if the release has backups, leases, users and ZooKeeper,
// TRANSACTIONS if it has log rules 6, and RULES9 and RULES11 to RULES14 if it has those rules. KEPT_STATES is defined if it
// keeps a differing state aside, and has the file peer-stores.
using Paxos.Node.Tests.Compatibility;
using Paxos.Node.Tests.Processes;

ISampleData[] kinds =
[
    new SampleRegisters(), new SampleDecisions(), new SampleMachine(),
#if SERVICES
    new SampleLeases(), new SampleUsers(), new SampleTree(),
#endif
#if TRANSACTIONS
    new SampleTransactions(),
#endif
#if RULES9
    new SampleRules9(),
#endif
#if RULES11
    new SampleRules11(),
#endif
];

switch (args)
{
    case ["bootstrap", var data, var settings]:
        await SampleApp.StartAsync(data, settings, kinds);
        break;

#if RULES11
    case ["client", var data, var settings, var stage]:
        var withoutUsers = await SampleApp.StartAsync(data, settings, [.. kinds.Where(kind => kind is not SampleUsers)]);
        await SampleRules11.WriteAsClientAsync(withoutUsers.Paxos, stage);
        break;
#endif

#if RULES12
    case ["old-copy", var folder]:
        await SampleOldCopy.RecordAsync(folder);
        break;
#endif

#if KEPT_STATES
    case ["peer-stores", var folder]:
        await SamplePeerStores.RecordAsync(folder);
        break;

    case ["kept-state", var folder]:
        await SampleKeptState.RecordAsync(folder);
        break;
#endif

#if RULES13
    case ["rules-13", var folder]:
        await SampleRules13.RecordAsync(folder);
        break;
#endif

#if RULES14
    case ["rules-14", var folder]:
        await SampleRules14.RecordAsync(folder);
        break;
#endif

    case [SampleApp.InSnapshot, var data, var settings]:
        {
            const string Often = "paxos.log { snapshot-every-slots = 10, snapshot-soonest-slots = 1, retain-slots = 1, retain-bytes = 1 }";
            var app = await SampleApp.StartAsync(data, $"{settings}\n{Often}", kinds);
            await app.WriteAsync(SampleApp.InSnapshot);
            // The status may lag behind the writes by a few slots.
            var written = app.Paxos.Status.Groups.ToDictionary(group => group.Group, group => group.Applied + 20);
            await Eventually.HoldsAsync(
                async () =>
                {
                    await app.PadAsync();
                    return app.Paxos.Status.Groups.All(group => group.Trimmed > written[group.Group]);
                },
                () => "The journal was not compacted.");
            break;
        }

    case [SampleApp.InJournal, var data, var settings, var fixture]:
        {
            var app = await SampleApp.StartAsync(data, settings, kinds);
            await app.WriteAsync(SampleApp.InJournal);
            File.WriteAllLines($"{fixture}.txt", await app.ReadAsync(SampleApp.InSnapshot, SampleApp.InJournal));
#if SERVICES
        // A backup does not depend on the journal plugin.
#if RULES14
        if (fixture.EndsWith("paxos.segment-journal", StringComparison.Ordinal))
#else
        if (fixture.EndsWith(".sqlite-journal", StringComparison.Ordinal))
#endif
        {
            using var backup = File.Create($"{fixture}.backup");
            await app.Paxos.BackupAsync(backup);
        }
#endif
            break;
        }

    default:
        throw new ArgumentException("Run tests/System/Compatibility/record.sh instead of this program.");
}
// The node is not stopped, so its directory is left as after a crash.
Environment.Exit(0);
