using System.Globalization;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Framework.Connections;
using Barnabas.Protocol;
using Barnabas.Server;
using Barnabas.Tiering.Restore;
using Barnabas.Tiering.Stores;

namespace Barnabas.Cli.Verbs.Admin.TieredStorage;

/// <summary>barnabas tiered-storage: lists the topics in a bucket or directory, restores one into a new cluster, or prunes unused segments.</summary>
internal sealed class TieredStorageVerb : Verb
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(500);

    private readonly ArgumentParser _parser = new(
        "barnabas tiered-storage",
        "Lists and restores the topics in the tiered storage of a lost cluster, and deletes the segments that a cluster does not use. Reads the "
            + "objects of Barnabas, Aiven's plugin and LocalTieredStorage. Only prune changes them."
    )
    {
        HelpStatus = 0,
    };

    private readonly PruneCommand _prune;
    private readonly Source _list;
    private readonly Argument _listedTopic;
    private readonly Source _restore;
    private readonly Argument _topic;
    private readonly Argument _topicId;
    private readonly ConnectionOptions _connection;
    private readonly Argument _targetTopic;
    private readonly Argument _partitions;
    private readonly Argument _replicationFactor;
    private readonly Argument _config;
    private readonly Argument _startOffset;
    private readonly Argument _endOffset;
    private readonly Argument _skipSegment;
    private readonly Argument _history;
    private readonly Argument _allowOmissions;
    private readonly Argument _dryRun;

    public TieredStorageVerb()
    {
        var list = _parser.Command("list", "List the stored topics.", "Lists the offsets of each stored partition, and any gap. Needs no cluster.");
        _list = new(list);
        _listedTopic = list.Value("--topic", "List only this topic.", metavar: "TOPIC");
        var restore = _parser.Command(
            "restore",
            "Copy a stored topic into a cluster.",
            "Creates a topic with the committed records of a stored one, and reports where each partition ends. Records keep their partition, order, key, "
                + "value, headers and timestamp, but not their offset. A partition ends before the first transaction whose outcome is not in the store. "
                + "To resume an interrupted restore, repeat the command. Start producers only after it has finished."
        );
        _restore = new(restore);
        _topic = restore.Value("--topic", "The stored topic.", required: true, metavar: "TOPIC");
        _topicId = restore.Value("--topic-id", "The ID of the stored topic. Required if several have its name.", metavar: "ID");
        _connection = new ConnectionOptions(restore);
        _targetTopic = restore.Value("--target-topic", "The name of the new topic. Defaults to the stored name.", metavar: "TOPIC");
        _partitions = restore.Value(
            "--partitions",
            "The partition count of the old topic. Defaults to the highest stored partition plus one, which is too low if later ones never uploaded.",
            type: ArgumentType.Integer,
            metavar: "COUNT"
        );
        _replicationFactor = restore.Value("--replication-factor", "Defaults to the cluster's setting.", type: ArgumentType.Short, metavar: "COUNT");
        _config = restore.Repeated(
            "--config",
            "A setting of the new topic. Retention is unlimited unless it is set here. Size and timestamp settings take effect after the restore.",
            metavar: "NAME=VALUE"
        );
        _startOffset = restore.Repeated("--start-offset", "Start a partition at this source offset, such as after a gap.", metavar: "PARTITION:OFFSET");
        _endOffset = restore.Repeated("--end-offset", "End a partition before this source offset.", metavar: "PARTITION:OFFSET");
        _skipSegment = restore.Repeated("--skip-segment", "Ignore a damaged segment. A resulting gap is still an error.", metavar: "ID");
        _history = restore.Repeated("--history", "If a partition has several histories, restore the one that ends with this segment.", metavar: "ID");
        _allowOmissions = restore.Flag(
            Omissions.Option,
            "Succeed although uploaded, committed records are left out: lost first or last segments, other histories, and records after an open transaction."
        );
        _dryRun = restore.Flag("--dry-run", "Read and check all records and print the report, but change nothing.");
        _prune = new(_parser);
    }

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var call = _parser.ParseOrHelp(ExtraCommands.MoveCommandToFront(arguments));
        if (call.Command == _prune.Parser)
            return await _prune.RunAsync(context, call);
        var source = call.Command == _list.Command ? _list : _restore;
        context.Listing = call.Has(source.Json) ? new JsonListing() : null;
        using var store = new SourceStore(context, call.Required(source.From), call.ValueOf(source.StorageConfig));
        try
        {
            await (source == _list ? ListAsync(context, store, call.ValueOf(_listedTopic)) : RestoreAsync(context, store, call));
            return 0;
        }
        catch (RestoreException error)
        {
            throw new VerbException(error.Message, error);
        }
    }

    private static async Task ListAsync(VerbContext context, SourceStore store, string? name)
    {
        List<(StoredTopic, int, PartitionPlan?, string?)> rows = [];
        foreach (var topic in await store.ListAsync(name))
        {
            var source = store.Open(topic);
            List<PartitionPlan> plans = [];
            List<(StoredTopic Topic, int Partition, PartitionPlan? Plan, string? Problem)> partitions = [];
            foreach (var partition in topic.Partitions)
            {
                try
                {
                    var plan = await source.PlanAsync(partition, OffsetLimits.None, static _ => false, static _ => false, context.Stop);
                    WarnAbout(context, plan, plan.Warnings);
                    plans.Add(plan);
                }
                catch (RestoreException error)
                {
                    partitions.Add((topic, partition, null, error.Message));
                }
            }
            foreach (var plan in new UploadEvidence(topic, source.ClusterOffsets, plans).Complete(null, new Dictionary<int, long>()))
            {
                if (plan.Omitted.Count > 0 || topic.Partitions.Contains(plan.Partition.Partition))
                    partitions.Add((topic, plan.Partition.Partition, plan, null));
            }
            rows.AddRange(partitions.OrderBy(static row => row.Partition));
        }
        RestoreOutput.PrintList(context, rows);
    }

    private async Task RestoreAsync(VerbContext context, SourceStore store, ArgumentSet call)
    {
        var name = call.Required(_topic);
        var configs = new Dictionary<string, string>(StringComparer.Ordinal);
        ToolClients.AddKeyValues(configs, call.ValuesOf(_config));
        var settings = new TargetSettings(
            call.ValueOf(_targetTopic) ?? name,
            call.Has(_partitions) ? call.IntOf(_partitions) : null,
            call.Has(_replicationFactor) ? (short)call.IntOf(_replicationFactor) : null,
            configs
        );
        var properties = _connection.ClientPropertiesOf(call);
        var id = call.ValueOf(_topicId) is { } text ? ParseId(_topicId, text) : (Uuid?)null;
        var status = new StatusLine(context);
        await using var target = new ClusterRestoreTarget(settings.Topic, properties, ToolEnvironment.Of(context), Warn);
        TopicRestore restore;
        var isPlanned = false;
        try
        {
            var topics = await store.ListAsync(name);
            var targetId = id is null && topics.Count > 1 ? await target.FindIdAsync(context.Stop) : null;
            var source = store.Open(StoredTopic.Choose(topics, name, id, targetId));
            source.ClusterOffsets = await target.DescribeSourceAsync(source.Topic, context.Stop);
            var plans = await PlanAsync(context, source, call, settings.Partitions);
            (restore, isPlanned) = (new(source, target, settings, call.Has(_allowOmissions)), true);
            await using var timer = context.Time.CreateTimer(
                _ => status.Show(() => $"Read {restore.Partitions.Sum(static reader => reader.Records)} records of {name}"),
                null,
                ProgressInterval,
                ProgressInterval
            );
            await restore.RunAsync(plans, call.Has(_dryRun), context.Stop);
        }
        catch (OperationCanceledException) when (context.Stop.IsCancellationRequested && !call.Has(_dryRun))
        {
            throw new VerbException("The restore was interrupted. Repeat the command to resume it.", exitCode: 130);
        }
        catch (Exception error) when (CanResume(error))
        {
            throw new VerbException($"{error.Message.TrimEnd('.')}. Repeat the command to resume the restore.", error);
        }
        finally
        {
            status.Clear();
        }
        RestoreOutput.PrintReport(context, restore, settings, call.Has(_dryRun));
        if (restore.OmittedAtEnd.Count > 0 && !call.Has(_allowOmissions))
            throw Omissions.NotAccepted(restore.OmittedAtEnd);
        restore.OmittedAtEnd.ForEach(omission => WarnAbout(context, omission.Plan, [omission.Text]));

        bool CanResume(Exception error) =>
            !call.Has(_dryRun) && error is IOException or KafkaException or TimeoutException && (isPlanned || error is not RemoteStoreSetupException);

        void Warn(string message)
        {
            status.Clear();
            context.Error.WriteLine($"Warning: {message}");
        }
    }

    private async Task<List<PartitionPlan>> PlanAsync(VerbContext context, RestoreSource source, ArgumentSet call, int? partitionCount)
    {
        var (starts, ends) = (ParseOffsets(call, _startOffset), ParseOffsets(call, _endOffset));
        var skipped = call.ValuesOf(_skipSegment).Select(text => ParseId(_skipSegment, text)).ToHashSet();
        var chosen = call.ValuesOf(_history).Select(text => ParseId(_history, text)).ToHashSet();
        HashSet<Uuid> found = [];
        List<PartitionPlan> plans = [];
        foreach (var partition in source.Topic.Partitions)
        {
            var limits = new OffsetLimits(
                starts.GetValueOrDefault(partition, OffsetLimits.None.Start),
                ends.GetValueOrDefault(partition, OffsetLimits.None.End)
            );
            if (limits.Start > limits.End)
                throw _restore.Command.Error($"argument {_startOffset}: must not be above the end offset of partition {partition}");
            plans.Add(await source.PlanAsync(partition, limits, id => Matches(skipped, id), id => Matches(chosen, id), context.Stop));
        }
        plans = new UploadEvidence(source.Topic, source.ClusterOffsets, plans).Complete(partitionCount, ends);
        foreach (var partition in starts.Keys.Concat(ends.Keys).Where(partition => partition >= plans.Count))
        {
            var argument = starts.ContainsKey(partition) ? _startOffset : _endOffset;
            throw new VerbException($"argument {argument}: the store has no partition {partition} of {source.Topic.Name}");
        }
        plans.ForEach(plan => WarnAbout(context, plan, call.Has(_allowOmissions) ? [.. plan.Warnings, .. plan.Omitted] : plan.Warnings));
        foreach (var id in skipped.Concat(chosen).Except(found))
            throw new VerbException($"argument {(skipped.Contains(id) ? _skipSegment : _history)}: the topic has no segment {id}");
        return plans;

        bool Matches(HashSet<Uuid> ids, Uuid id)
        {
            if (ids.Contains(id))
                found.Add(id);
            return ids.Contains(id);
        }
    }

    private static void WarnAbout(VerbContext context, PartitionPlan plan, IEnumerable<string> warnings)
    {
        foreach (var warning in warnings)
            context.Error.WriteLine($"Warning for {plan.Partition.TopicPartition}: {warning}");
    }

    private Uuid ParseId(Argument argument, string text) =>
        Uuid.TryParse(text, out var id) ? id : throw _restore.Command.Error($"argument {argument}: '{text}' is not a valid ID");

    private Dictionary<int, long> ParseOffsets(ArgumentSet call, Argument argument)
    {
        Dictionary<int, long> offsets = [];
        foreach (var text in call.ValuesOf(argument))
        {
            if (
                text.Split(':') is not [var left, var right]
                || !int.TryParse(left, NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
                || !long.TryParse(right, NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
            )
                throw _restore.Command.Error($"argument {argument}: '{text}' is not PARTITION:OFFSET");
            offsets[partition] = offset;
        }
        return offsets;
    }

    /// <summary>The options that both subcommands have.</summary>
    private sealed class Source(ArgumentParser command)
    {
        public ArgumentParser Command => command;

        public Argument From { get; } = command.Value("--from", "s3://BUCKET/PREFIX or a directory.", required: true, metavar: "LOCATION");

        public Argument StorageConfig { get; } =
            command.Value(
                "--storage-config",
                "A properties file with the rsm.config.* keys of S3, such as the old broker's. If unset, the AWS environment variables apply.",
                metavar: "FILE"
            );

        public Argument Json { get; } = command.Flag("--json", "Print a JSON array with one object per partition.");
    }
}
