using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Admin.Groups;
using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.StreamsReset;

/// <summary>kafka-streams-application-reset: resets input topic offsets and deletes internal topics, so that an application reprocesses its input.</summary>
internal sealed class StreamsResetVerb : Verb
{
    private readonly ArgumentParser _parser = new(
        "Resets a Streams application's input topic offsets and deletes its internal topics. Stop all instances first, and delete their local state afterwards."
    );
    private readonly Argument _server,
        _config,
        _application,
        _inputs,
        _internals,
        _dryRun,
        _force,
        _oldConfig,
        _intermediates;
    private readonly Argument _earliest,
        _latest,
        _offset,
        _datetime,
        _duration,
        _shift,
        _file;

    public StreamsResetVerb()
    {
        _application = _parser.Value("--application-id", "REQUIRED: The application's id.", required: true);
        _server = _parser.Value("--bootstrap-server", "The servers to connect to.", defaultValue: "localhost:9092", metavar: "HOST:PORT");
        _config = _parser.Value("--command-config", "Properties of the clients.", metavar: "FILE");
        _oldConfig = _parser.Value("--config-file", "(DEPRECATED) The former name of --command-config.", metavar: "FILE");
        _inputs = _parser.Value("--input-topics", "The application's input topics, separated by commas.", metavar: "LIST");
        _intermediates = _parser.Value(
            "--intermediate-topics",
            "(DEPRECATED) Topics that the application writes and reads, separated by commas: their offsets are set to the end.",
            metavar: "LIST"
        );
        _internals = _parser.Value(
            "--internal-topics",
            "The internal topics to delete, separated by commas. Defaults to all internal topics.",
            metavar: "LIST"
        );
        _earliest = _parser.Flag("--to-earliest", "Set offsets to the earliest.");
        _latest = _parser.Flag("--to-latest", "Set offsets to the latest.");
        _offset = _parser.Value("--to-offset", "Reset to this offset.", metavar: "N");
        _datetime = _parser.Value("--to-datetime", "Reset to a timestamp: YYYY-MM-DDThh:mm:ss.sss.");
        _duration = _parser.Value("--by-duration", "Reset to the current time minus a duration: PnDTnHnMnS.");
        _shift = _parser.Value("--shift-by", "Move offsets by this number.", metavar: "N");
        _file = _parser.Value("--from-file", "Set offsets to those of a CSV file with lines of topic,partition,offset.");
        _dryRun = _parser.Flag("--dry-run", "Show the actions without performing them.");
        _force = _parser.Flag("--force", "Remove any remaining members from the group.");
    }

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var options = _parser.Parse(arguments);
        Argument[] scenarios = [_offset, _datetime, _duration, _earliest, _latest, _file, _shift];
        foreach (var scenario in scenarios)
            options.Forbid(scenario, scenarios);
        options.Forbid(_config, _oldConfig);
        if (options.Has(_oldConfig))
            context.Out.WriteLine("Option --config-file has been deprecated and will be removed in a future version. Use --command-config instead.");
        var isDry = options.Has(_dryRun);
        if (isDry)
            context.Out.WriteLine("----Dry run displays the actions which will be performed when running Streams Reset Tool----");
        await using var admin = ToolClients.Admin(context, options, _server, options.Has(_oldConfig) ? _oldConfig : _config);
        var group = options.Required(_application);
        var topics = (await admin.ListTopicsAsync(includeInternal: true, cancellationToken: context.Stop))
            .Select(t => t.Name)
            .ToHashSet(StringComparer.Ordinal);

        // State that is deleted while its input is not reset is never rebuilt, so everything is checked before the first change.
        var (inputs, intermediates) = (List(options.ValueOf(_inputs)), List(options.ValueOf(_intermediates)));
        if (inputs.Concat(intermediates).Except(topics).ToList() is { Count: > 0 } missing)
            throw new VerbException($"ERROR: Nothing was changed, because these topics are not found: {string.Join(", ", missing)}");
        var groups = await admin.ListGroupsAsync([], [], cancellationToken: context.Stop);
        var internals = FindInternal(options, group, topics, groups);
        if (groups.Any(one => one.GroupId == group && Is(one.Type, "streams") && !Is(one.State, "empty")))
            throw new VerbException($"ERROR: Streams group '{group}' is still active. Stop all application instances before running the reset tool.");
        await EnsureInactiveAsync(context, admin, group, options.Has(_force), isDry);
        await ResetAsync(context, admin, options, group, inputs, intermediates);
        await DeleteInternalAsync(context, admin, options, internals);
        return 0;

        static bool Is(string? text, string expected) => expected.Equals(text, StringComparison.OrdinalIgnoreCase);
    }

    private static async Task EnsureInactiveAsync(VerbContext context, AdminClient admin, string group, bool isForced, bool isDry)
    {
        var described = (await admin.DescribeConsumerGroupsAsync([group], cancellationToken: context.Stop))[group];
        if (described.Error is { ErrorCode: ErrorCode.GroupIdNotFound } || described.Error is null && described.Value.Members.Count == 0)
            return;
        if (described.Error is { } error)
            throw new VerbException($"ERROR: {error.Message}", error);
        if (!isForced)
            throw new VerbException(
                $"ERROR: Consumer group '{group}' is still active and has following members: "
                    + $"[{string.Join(", ", described.Value.Members.Select(m => m.MemberId))}]. "
                    + $"Make sure to stop all running application instances before running the reset tool. "
                    + $"You can use option '--force' to remove active members from the group."
            );
        context.Out.WriteLine($"Force deleting all active members in the group: {group}");
        if (isDry)
            return;
        foreach (var outcome in (await admin.RemoveMembersFromGroupAsync(group, null, cancellationToken: context.Stop)).Values)
            _ = outcome.Value;
    }

    private async Task ResetAsync(VerbContext context, AdminClient admin, ArgumentSet options, string group, List<string> inputs, List<string> intermediates)
    {
        List<string> found = [.. inputs, .. intermediates];
        if (found.Count == 0)
            return;
        var partitions = (await admin.DescribeTopicsAsync(found, cancellationToken: context.Stop))
            .SelectMany(t => t.Value.Value.Partitions.Select(p => new TopicPartition(t.Key, p.Partition)))
            .ToList();
        var first = await GroupOffsets.ListAsync(context, admin, partitions, OffsetSpec.Earliest);
        var last = await GroupOffsets.ListAsync(context, admin, partitions, OffsetSpec.Latest);
        var reset = partitions.FindAll(p => inputs.Contains(p.Topic));
        var targetOffsets = reset.Count == 0 ? [] : await TargetOffsetsAsync(context, admin, options, group, reset, first, last);
        if (reset.Count > 0)
            context.Out.WriteLine($"Reset-offsets for input topics [{string.Join(", ", inputs)}]");
        foreach (var partition in reset)
        {
            targetOffsets[partition] = Math.Clamp(targetOffsets[partition], first[partition], last[partition]);
            context.Out.WriteLine($"Topic: {partition.Topic} Partition: {partition.Partition} Offset: {targetOffsets[partition]}");
        }
        if (intermediates.Count > 0)
            context.Out.WriteLine($"Seek-to-end for intermediate topics [{string.Join(", ", intermediates)}]");
        foreach (var partition in partitions.Except(reset))
            targetOffsets[partition] = last[partition];
        if (options.Has(_dryRun))
            return;
        foreach (
            var outcome in (
                await admin.AlterGroupOffsetsAsync(group, targetOffsets.ToDictionary(w => w.Key, w => new OffsetAndMetadata(w.Value)), null, context.Stop)
            ).Values
        )
            _ = outcome.Value;
    }

    private async Task<Dictionary<TopicPartition, long>> TargetOffsetsAsync(
        VerbContext context,
        AdminClient admin,
        ArgumentSet options,
        string group,
        List<TopicPartition> partitions,
        Dictionary<TopicPartition, long> first,
        Dictionary<TopicPartition, long> last
    )
    {
        if (options.Has(_latest))
            return new(last);
        if (options.Has(_offset))
            return partitions.ToDictionary(p => p, _ => options.LongOf(_offset));
        if (options.Has(_file))
        {
            // Partitions that are not in the file are reset to the earliest offset.
            var plan = ResetPlan.Read(options.Required(_file), group).GetValueOrDefault(group)
                ?? throw new VerbException("Error parsing reset plan CSV file. It is empty,");
            return partitions.ToDictionary(p => p, p => plan.TryGetValue(p, out var offset) ? offset : first[p]);
        }
        if (options.Has(_shift))
        {
            var committed = (
                await admin.ListGroupOffsetsAsync(
                    new Dictionary<string, IReadOnlyCollection<TopicPartition>?> { [group] = partitions },
                    cancellationToken: context.Stop
                )
            )[group].Value;
            return partitions.ToDictionary(p => p, p => (committed.GetValueOrDefault(p)?.Offset ?? first[p]) + options.LongOf(_shift));
        }
        if (!options.Has(_datetime) && !options.Has(_duration))
            return new(first);
        var time = options.Has(_datetime)
            ? ResetTimes.ParseDateTime(options.Required(_datetime))
            : ResetTimes.Before(context.Time.GetUtcNow(), options.Required(_duration));
        var found = await GroupOffsets.ListAsync(context, admin, partitions, OffsetSpec.ForTimestamp(time));
        return partitions.ToDictionary(p => p, p => found[p] >= 0 ? found[p] : last[p]);
    }

    private List<string> FindInternal(ArgumentSet options, string group, HashSet<string> topics, IEnumerable<GroupListing> groups)
    {
        var own = topics
            .Where(t =>
                t.StartsWith(group + "-", StringComparison.Ordinal)
                && (
                    t.EndsWith("-changelog", StringComparison.Ordinal)
                    || t.EndsWith("-repartition", StringComparison.Ordinal)
                    || t.EndsWith("-subscription-registration-topic", StringComparison.Ordinal)
                    || t.EndsWith("-subscription-response-topic", StringComparison.Ordinal)
                )
            )
            .Order(StringComparer.Ordinal)
            .ToList();
        // Keep the topics of applications whose id starts with this one, such as orders-v2 for orders. Kafka deletes them too.
        var others = groups
            .Select(g => g.GroupId + "-")
            .Where(prefix => prefix.StartsWith(group + "-", StringComparison.Ordinal) && prefix.Length > group.Length + 1)
            .ToList();
        own.RemoveAll(t => others.Exists(prefix => t.StartsWith(prefix, StringComparison.Ordinal)));
        var named = List(options.ValueOf(_internals));
        if (named.Find(t => !own.Contains(t)) is { } foreign)
            throw new VerbException(
                $"Invalid topic specified in '--internal-topics': {foreign} is not an internal topic of {group}. "
                    + $"Ensure that the topics specified are all internal topics. Do a dry run without '--internal-topics' to list all of them."
            );
        return named.Count > 0 ? named : own;
    }

    private async Task DeleteInternalAsync(VerbContext context, AdminClient admin, ArgumentSet options, List<string> toDelete)
    {
        if (toDelete.Count == 0)
            return;
        context.Out.WriteLine($"Deleting {(options.Has(_internals) ? "" : "inferred ")}internal topics [{string.Join(", ", toDelete)}]");
        if (options.Has(_dryRun))
            return;
        foreach (var (topic, outcome) in await admin.DeleteTopicsAsync(toDelete, cancellationToken: context.Stop))
        {
            if (outcome.Error is { } error)
                throw new VerbException($"ERROR: Deleting topic {topic} failed: {error.Message}", error);
        }
        context.Out.WriteLine("Done.");
    }

    private static List<string> List(string? text) => [.. (text ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)];
}
