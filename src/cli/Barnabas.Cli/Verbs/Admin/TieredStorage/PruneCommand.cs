using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Framework.Connections;
using Barnabas.Protocol;
using Barnabas.Server;
using Barnabas.Tiering.Ownership;
using Barnabas.Tiering.Restore;

namespace Barnabas.Cli.Verbs.Admin.TieredStorage;

/// <summary>barnabas tiered-storage prune: deletes the stored segments that a cluster's metadata does not explain.</summary>
internal sealed class PruneCommand
{
    private readonly Argument _from;
    private readonly Argument _storageConfig;
    private readonly ConnectionOptions _connection;
    private readonly Argument _topicId;
    private readonly Argument _beyondLogEnd;
    private readonly Argument _otherHistory;
    private readonly Argument _dryRun;
    private readonly Argument _json;

    public PruneCommand(ArgumentParser parent)
    {
        Parser = parent.Command(
            "prune",
            "Delete the segments that a cluster does not use.",
            "Permanently deletes the stored segments that a running cluster's metadata does not explain: those of its topics that are missing without a "
                + "recorded deletion, and those that __remote_log_metadata does not list. They may be the only copy of their records, so start with "
                + "--dry-run. Topics that the cluster has no trace of are deleted only if --topic-id names them."
        );
        _from = Parser.Value("--from", "s3://BUCKET/PREFIX or a directory.", required: true, metavar: "LOCATION");
        _storageConfig = Parser.Value(
            "--storage-config",
            "A properties file with the rsm.config.* keys of S3, such as a broker's. If unset, the AWS environment variables apply.",
            metavar: "FILE"
        );
        _connection = new ConnectionOptions(Parser);
        _topicId = Parser.Repeated("--topic-id", "Prune only this topic, even if it may belong to another cluster.", metavar: "ID");
        _beyondLogEnd = Parser.Flag("--beyond-log-end", "Also delete segments with records beyond the end of their partition's log.");
        _otherHistory = Parser.Flag("--other-history", "Also delete segments with records that their partition has replaced, as after a restored backup.");
        _dryRun = Parser.Flag("--dry-run", "Print the report, but delete nothing.");
        _json = Parser.Flag("--json", "Print a JSON array with one object per partition.");
    }

    public ArgumentParser Parser { get; }

    /// <returns>The exit code, which is 1 if segments that were selected had to be kept.</returns>
    public async Task<int> RunAsync(VerbContext context, ArgumentSet call)
    {
        try
        {
            return await PruneAsync(context, call);
        }
        catch (RestoreException error)
        {
            throw new VerbException(error.Message, error);
        }
    }

    private async Task<int> PruneAsync(VerbContext context, ArgumentSet call)
    {
        var (isDryRun, named) = (call.Has(_dryRun), call.ValuesOf(_topicId).Select(ParseId).ToHashSet());
        context.Listing = call.Has(_json) ? new JsonListing() : null;
        var properties = _connection.ClientPropertiesOf(call);
        using var store = new SourceStore(context, call.Required(_from), call.ValueOf(_storageConfig), isWritable: !isDryRun);
        await using var cluster = new PrunedCluster(properties, ToolEnvironment.Of(context), context.Stop);

        var topics = await store.ListAsync(name: null);
        var view = await cluster.ReadViewAsync(topics);
        var found = await UnexplainedSegments.FindAsync(topics, view, async () => view = await cluster.ReadViewAsync(topics), context.Stop);
        foreach (var id in named.Except(found.Select(static segments => segments.Partition.TopicId)))
            context.Error.WriteLine($"Warning: no topic with the ID {id} has unexplained segments.");
        var policy = await cluster.ReadPolicyAsync(view, found, named, store.ReadMarkerAsync);
        var (behind, histories) = await cluster.FindOnlyCopiesAsync(view, found);
        policy = policy with { BehindStore = call.Has(_beyondLogEnd) ? [] : behind, OtherHistories = call.Has(_otherHistory) ? [] : histories };
        var decisions = found.ConvertAll(segments => (Segments: segments, Reason: policy.FindReasonToKeep(segments)));
        foreach (var (segments, _) in decisions.Where(decision => decision.Reason is null && !isDryRun))
            await segments.DeleteAsync(context.Stop);

        Print(context, decisions, isDryRun);
        return !isDryRun && decisions.Exists(decision => decision.Reason is not null && policy.IsSelected(decision.Segments)) ? 1 : 0;
    }

    private static void Print(VerbContext context, List<(UnexplainedSegments Segments, string? Reason)> decisions, bool isDryRun)
    {
        var rows = decisions.Select(decision =>
            new object?[]
            {
                decision.Segments.Partition.Topic,
                decision.Segments.Partition.TopicId.ToString(),
                (long)decision.Segments.Partition.Partition,
                (long)decision.Segments.Ids.Count,
                decision.Segments.Kind switch
                {
                    UnexplainedKind.UnlistedSegments => "unlisted-segments",
                    UnexplainedKind.MissingTopic => "missing-topic",
                    _ => "unknown-topic",
                },
                decision.Reason is { } reason ? $"kept: {reason}"
                : isDryRun ? "would be deleted"
                : "deleted",
            }
        );
        RestoreOutput.Print(context, ["TOPIC", "TOPIC-ID", "PARTITION", "SEGMENTS", "KIND", "RESULT"], rows);
        var count = decisions.Where(static decision => decision.Reason is null).Sum(static decision => decision.Segments.Ids.Count);
        var notes = context.Listing is null ? context.Out : context.Error;
        notes.WriteLine($"{(isDryRun ? "Would delete" : "Deleted")} {count} {(count == 1 ? "segment" : "segments")}.");
    }

    private Uuid ParseId(string text) => Uuid.TryParse(text, out var id) ? id : throw Parser.Error($"argument {_topicId}: '{text}' is not a valid ID");
}
