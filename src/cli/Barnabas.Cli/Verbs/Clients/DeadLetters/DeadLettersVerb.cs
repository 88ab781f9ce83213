using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Framework.Connections;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Operations;
using Barnabas.Operations.DeadLetters;

namespace Barnabas.Cli.Verbs.Clients.DeadLetters;

/// <summary>barnabas dead-letters: lists the records of a dead letter topic, or sends them back to be processed again.</summary>
internal sealed class DeadLettersVerb : Verb
{
    private const string DefaultGroup = "barnabas-dead-letters";

    private readonly ArgumentParser _parser = new(
        "barnabas dead-letters",
        "Lists and replays the records of a dead letter topic of Barnabas handlers, share groups, Kafka Connect or Spring for Apache Kafka."
    )
    {
        HelpStatus = 0,
    };

    private readonly Source _list;
    private readonly Argument _all;
    private readonly Argument _json;
    private readonly Source _replay;
    private readonly Argument _to;
    private readonly Argument _dryRun;
    private readonly Argument _allowCompacted;
    private readonly Argument _allowUnverified;
    private readonly Argument _skipInvalid;

    public DeadLettersVerb()
    {
        var list = _parser.Command(
            "list",
            "List the records that await a replay.",
            "Lists the origin and the error of each record that has not been replayed."
        );
        _list = new Source(list);
        _all = list.Flag("--all", "Also list the records that have been replayed.");
        _json = list.Flag("--json", "Print a JSON array with one object per record.");
        var replay = _parser.Command(
            "replay",
            "Send the records back to be processed again.",
            "Sends the records that exist now, and that no earlier run has replayed, to their original topic and partition. If the handler that failed has "
                + "retry topics, its first one receives the record instead, so that other groups do not process it again. Keys, values and the application's "
                + "headers are unchanged; the error and retry headers are removed. For a share group's dead letter queue, it reads each record from its "
                + "original topic if it still exists, and replays it once. Stops at any record that it cannot replay."
        );
        _replay = new Source(replay);
        _to = replay.Value("--to", "Send all records to this topic instead.", metavar: "TOPIC");
        _dryRun = replay.Flag("--dry-run", "Only count the records per destination.");
        _allowCompacted = replay.Flag("--allow-compacted", "Allow a compacted destination, in which a replayed value overwrites a newer one.");
        _allowUnverified = replay.Flag("--allow-unverified", "Replay a share group's records without proof that they are the failed, committed ones.");
        _skipInvalid = replay.Flag("--skip-invalid", "Report and skip records that are unavailable, unverified, rejected or without a destination.");
    }

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var call = _parser.ParseOrHelp(ExtraCommands.MoveCommandToFront(arguments));
        var source = call.Command == _list.Command ? _list : _replay;
        var settings = source.Connection.ClientPropertiesOf(call);
        var (topic, environment) = (call.Required(source.Topic), ToolEnvironment.Of(context));
        await using var admin = new AdminClient(AdminClientOptions.Parse(settings), environment);
        var member = ConsumerOptions.Parse(settings) with { GroupId = call.Required(source.Group) };
        var reader = new DeadLetterReader(admin, member, environment, Warn);
        if (source == _list)
        {
            context.Listing = call.Has(_json) ? new JsonListing() : null;
            var partitions = await reader.FindPartitionsAsync(topic, context.Stop);
            await DeadLetterTable.PrintAsync(context, reader, await reader.FindRangesAsync(partitions, call.Has(_all), destination: null, context.Stop));
            return 0;
        }

        var options = new ReplayOptions(topic)
        {
            Destination = call.ValueOf(_to),
            IsDryRun = call.Has(_dryRun),
            AllowsCompacted = call.Has(_allowCompacted),
            AllowsUnverified = call.Has(_allowUnverified),
            SkipsInvalid = call.Has(_skipInvalid),
        };
        if (options.Destination == topic)
            throw _replay.Command.Error($"argument {_to}: must not be the dead letter topic");
        await using var group = new ReplayLock(admin, member, environment, Warn);
        await using var originals = new OriginalRecords(admin, ConsumerOptions.Parse(settings), environment);
        await using var replay = new DeadLetterReplay(reader, group, originals, admin, ProducerOptions.Parse(settings), environment, options, Warn);
        try
        {
            await replay.RunAsync(context.Stop);
        }
        catch (OperationException error)
        {
            throw new VerbException(DeadLetterTable.Printable(error.Message), error);
        }
        finally
        {
            foreach (var (destination, count) in replay.Replayed)
                context.Out.WriteLine($"{(options.IsDryRun ? "Would replay" : "Replayed")} {count} {(count == 1 ? "record" : "records")} to {destination}.");
            if (replay.Duplicates > 0)
                context.Out.WriteLine($"Duplicate dead letters, which are ignored: {replay.Duplicates}.");
            if (replay.Skipped > 0)
                Warn($"Skipped dead letters, which remain in the topic: {replay.Skipped}.");
        }

        if (replay.Replayed.Count == 0 && replay.Skipped + replay.Duplicates == 0)
            context.Out.WriteLine($"Topic {topic} has no records to replay.");
        return 0;

        void Warn(string message) => context.Error.WriteLine(DeadLetterTable.Printable(message));
    }

    /// <summary>The options that both subcommands have.</summary>
    private sealed class Source(ArgumentParser command)
    {
        public ArgumentParser Command => command;

        public Argument Topic { get; } = command.Value("--topic", "The dead letter topic.", required: true, metavar: "TOPIC");

        public ConnectionOptions Connection { get; } = new(command);

        public Argument Group { get; } =
            command.Value("--group", "The consumer group that stores the progress of replays.", defaultValue: DefaultGroup, metavar: "GROUP");
    }
}
