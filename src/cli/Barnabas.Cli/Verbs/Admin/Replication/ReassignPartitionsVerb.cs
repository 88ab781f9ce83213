using System.Globalization;
using System.Text.Json;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.Replication;

/// <summary>kafka-reassign-partitions: moves replicas between brokers and between the log directories of a broker.</summary>
internal sealed class ReassignPartitionsVerb : Verb
{
    private readonly ArgumentParser _parser = new("This tool helps to move topic partitions between replicas.");
    private readonly Argument _server,
        _config,
        _generate,
        _execute,
        _verify,
        _cancel,
        _list,
        _file,
        _topicsFile,
        _brokers,
        _additional,
        _preserve,
        _noRack,
        _wait;
    private readonly Argument _json,
        _controller,
        _keepFactor;
    private readonly Argument _throttle,
        _directoryThrottle,
        _timeout;

    public ReassignPartitionsVerb()
    {
        _server = _parser.OptionalValue("--bootstrap-server", "The servers to connect to.", metavar: "HOST:PORT");
        _controller = _parser.OptionalValue("--bootstrap-controller", "The controllers to connect to, with --cancel and --list.", metavar: "HOST:PORT");
        _config = _parser.Value("--command-config", "Properties of the admin client.", metavar: "FILE");
        _verify = _parser.Flag("--verify", "Show the status of a reassignment, and remove throttles once it is complete.");
        _generate = _parser.Flag("--generate", "Propose a reassignment of topics to brokers; nothing is changed.");
        _execute = _parser.Flag("--execute", "Begin a reassignment.");
        _cancel = _parser.Flag("--cancel", "Stop a reassignment.");
        _list = _parser.Flag("--list", "List ongoing reassignments.");
        _file = _parser.Value(
            "--reassignment-json-file",
            "The reassignment: {\"partitions\":[{\"topic\":\"foo\",\"partition\":1,\"replicas\":[1],\"log_dirs\":[\"dir1\"]}],\"version\":1}.",
            metavar: "FILE"
        );
        _topicsFile = _parser.Value(
            "--topics-to-move-json-file",
            "The topics for --generate: {\"topics\":[{\"topic\":\"foo\"}],\"version\":1}.",
            metavar: "FILE"
        );
        _brokers = _parser.Value("--broker-list", "The brokers for --generate, as 0,1,2.", metavar: "LIST");
        _additional = _parser.Flag("--additional", "Proceed even if other reassignments are in progress.");
        _preserve = _parser.Flag("--preserve-throttles", "Leave throttles as they are.");
        _keepFactor = _parser.Flag("--disallow-replication-factor-change", "Reject changes to the replication factor.");
        _noRack = _parser.Flag("--disable-rack-aware", "Disable rack-aware assignment.");
        _throttle = _parser.Value("--throttle", "The throttle for moves between brokers, in bytes per second.", metavar: "N");
        _directoryThrottle = _parser.Value(
            "--replica-alter-log-dirs-throttle",
            "The throttle for moves between log directories, in bytes per second.",
            metavar: "N"
        );
        _wait = _parser.Flag("--wait", "With --execute or --verify: wait until all replicas have moved, then verify. Not available in Apache Kafka.");
        _json = _parser.Flag("--json", "With --list: print JSON, one object per row. Not available in Apache Kafka.");
        _timeout = _parser.Value("--timeout", "Milliseconds to wait for log directories.", defaultValue: "10000", metavar: "MS");
    }

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var options = _parser.ParseOrHelp(arguments);
        var actions = new[] { _generate, _execute, _verify, _cancel, _list };
        if (actions.Count(options.Has) != 1)
            throw new VerbException("Command must include exactly one action: --generate, --execute, --verify, --cancel, --list");
        if (options.Has(_server) == options.Has(_controller))
            throw new VerbException(
                options.Has(_server)
                    ? "Please don't specify both --bootstrap-server and --bootstrap-controller"
                    : "Please specify either --bootstrap-server or --bootstrap-controller"
            );
        if (options.Has(_controller) && !options.Has(_cancel) && !options.Has(_list))
            throw new VerbException($"Option \"{_controller}\" can't be used with action \"{actions.First(options.Has)}\"");
        await using var admin = ToolClients.Admin(context, options.ValueOf(_server), options.ValueOf(_config), options.ValueOf(_controller));
        if (options.Has(_json) && !options.Has(_list))
            throw new VerbException("Option \"[json]\" can only be used with one of these: [list]");
        if (options.Has(_wait) && !options.Has(_execute) && !options.Has(_verify))
            throw new VerbException("Option \"[wait]\" can only be used with one of these: [execute, verify]");
        if (options.Has(_list))
            return await ListAsync(context, admin, options.Has(_json));
        if (options.Has(_generate))
        {
            options.Require(_topicsFile, _brokers);
            return await new ReassignmentProposal(admin, !options.Has(_noRack)).PrintAsync(context, options.Required(_topicsFile), options.Required(_brokers));
        }
        options.Require(_file);
        var requested = Reassignment.Read(options.Required(_file));
        var mover = new ReplicaMover(context, admin);
        if (options.Has(_verify))
        {
            if (options.Has(_wait))
                await mover.WaitAsync(requested);
            return await mover.VerifyAsync(requested, options.Has(_preserve));
        }

        if (options.Has(_cancel))
            return await mover.CancelAsync(requested, options.Has(_preserve));
        long? between = options.Has(_throttle) ? options.LongOf(_throttle) : null;
        long? directories = options.Has(_directoryThrottle) ? options.LongOf(_directoryThrottle) : null;
        var status = await mover.ExecuteAsync(
            requested,
            options.Has(_additional),
            !options.Has(_keepFactor),
            between,
            directories,
            TimeSpan.FromMilliseconds(options.LongOf(_timeout))
        );
        if (status != 0 || !options.Has(_wait))
            return status;
        await context.Out.FlushAsync();
        await mover.WaitAsync(requested);
        return await mover.VerifyAsync(requested, options.Has(_preserve));
    }

    private static void WriteIds(Utf8JsonWriter json, string name, IReadOnlyList<int> ids)
    {
        json.WriteStartArray(name);
        foreach (var id in ids)
            json.WriteNumberValue(id);
        json.WriteEndArray();
    }

    private static async Task<int> ListAsync(VerbContext context, AdminClient admin, bool asJson)
    {
        var moving = await admin.ListPartitionReassignmentsAsync(null, cancellationToken: context.Stop);
        if (asJson)
        {
            context.Listing = new JsonListing();
            foreach (var (partition, state) in moving.OrderBy(m => m.Key.Topic, StringComparer.Ordinal).ThenBy(m => m.Key.Partition))
            {
                context.Listing.Add(json =>
                {
                    json.WriteString("topic", partition.Topic);
                    json.WriteNumber("partition", partition.Partition);
                    WriteIds(json, "replicas", state.Replicas);
                    WriteIds(json, "adding", state.AddingReplicas);
                    WriteIds(json, "removing", state.RemovingReplicas);
                });
            }
            return 0;
        }
        if (moving.Count == 0)
        {
            context.Out.WriteLine("No partition reassignments found.");
            return 0;
        }
        context.Out.WriteLine("Current partition reassignments:");
        foreach (var (partition, state) in moving.OrderBy(m => m.Key.Topic, StringComparer.Ordinal).ThenBy(m => m.Key.Partition))
        {
            context.Out.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{partition}: replicas: "
                        + $"{string.Join(",", state.Replicas)}.{Part(" adding: ", state.AddingReplicas)}{Part(" removing: ", state.RemovingReplicas)}"
                )
            );
        }
        return 0;

        static string Part(string name, IReadOnlyList<int> replicas) => replicas.Count == 0 ? "" : $"{name}{string.Join(",", replicas)}.";
    }
}
