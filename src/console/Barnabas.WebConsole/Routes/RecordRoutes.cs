using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Records;
using Barnabas.Web;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Records;
using Barnabas.WebConsole.Registry;
using static Barnabas.WebConsole.Routes.RouteEffect;
using static Barnabas.WebConsole.Routes.RoutePermission;

namespace Barnabas.WebConsole.Routes;

/// <summary>The routes that search, tail, export and delete records.</summary>
/// <param name="schemas">The schema registry, or null if the console has none.</param>
internal sealed class RecordRoutes(SchemaLookup? schemas)
{
    /// <summary>Creates the routes of records and their schemas.</summary>
    public static Route[] Create(ConsoleOptions options)
    {
        var lookup = options.SchemaRegistry is { } client ? new SchemaLookup(client) : null;
        var records = new RecordRoutes(lookup);
        var produce = new ProduceRoutes(lookup?.Codec);
        return
        [
            new("GET", "/api/topics/{topic}/records", SignedIn, Read, records.SearchAsync),
            new("POST", "/api/topics/{topic}/search", SignedIn, Read, records.SearchAsync),
            new("GET", "/api/topics/{topic}/records/{partition}/{offset}", SignedIn, Read, records.DescribeAsync),
            new("GET", "/api/topics/{topic}/records/{partition}/{offset}/value", SignedIn, Read, context => DownloadAsync(context, DownloadValueAsync)),
            new("GET", "/api/topics/{topic}/file", SignedIn, Read, context => DownloadAsync(context, records.ExportAsync)),
            new("GET", "/api/downloads/{download}", SignedIn, Read, DescribeDownloadAsync),
            new("GET", "/api/topics/{topic}/subjects", SignedIn, Read, produce.ListSubjectsAsync),
            new("POST", "/api/topics/{topic}/records", SignedIn, Write, produce.ProduceAsync),
            new("POST", "/api/topics/{topic}/copies", SignedIn, Write, ProduceRoutes.CopyAsync),
            new("DELETE", "/api/topics/{topic}/records", SignedIn, Write, DeleteAsync),
            .. SchemaRoutes.Create(options.SchemaRegistry),
        ];
    }

    public static async Task<string?> FindTopicAsync(RouteContext context) => await ExistsAsync(context, context["topic"]) ? context["topic"] : null;

    public static async Task<bool> ExistsAsync(RouteContext context, string topic)
    {
        // The cached view may be older than the topic.
        if (!(await context.GetViewAsync()).Sample.Topics.ContainsKey(topic))
            await context.Clients.Watch.RefreshAsync(context.Stop);
        return (await context.GetViewAsync()).Sample.Topics.ContainsKey(topic);
    }

    /// <exception cref="KafkaException">The brokers report that the user may not perform the operation on the topic, by default the route's.</exception>
    public static async Task RequireAsync(RouteContext context, AclOperation operation, string? topic = null)
    {
        string[] topics = [topic ?? context["topic"]];
        var described = await context.Clients.Admin.DescribeTopicsAsync(topics, includeAuthorizedOperations: true, cancellationToken: context.Stop);
        if (described[topics[0]].Value.AuthorizedOperations is not int.MinValue and var allowed && (allowed & AclOperations.Bit(operation)) == 0)
            throw new KafkaException(ErrorCode.TopicAuthorizationFailed, $"Not authorized to access topics: [{topics[0]}]. You lack {operation} on the topic.");
    }

    // Browsers receive an event stream. Other clients, such as curl, receive one complete response.
    private async Task<HttpAnswer?> SearchAsync(RouteContext context)
    {
        if (await FindTopicAsync(context) is not { } topic)
            return null;
        var query = RecordQuery.Parse(topic, context.Query);
        if (context.Request.Method == "POST")
        {
            var (on, after, topicId) = context.Read(RecordsJson.Default.SearchBounds);
            query = query with
            {
                Positions = on is null ? query.Positions : OffsetToken.Parse(on),
                After = after is null ? null : OffsetToken.Parse(after),
                TopicId = topicId,
            };
        }
        var search = context.Clients.Search;
        if (query.From == SearchFrom.Live)
            return Events.Of(search.FollowAsync(query, schemas, context.Stop), ConsoleJson.Default.FoundRecords);
        return (context.Request.Header("Accept") ?? "").Contains(Events.ContentType, StringComparison.Ordinal)
            ? Events.Of(search.RunAsync(query, schemas, context.Stop), ConsoleJson.Default.FoundRecords)
            : ApiResults.Json(await search.CollectAsync(query, schemas, context.Stop), ConsoleJson.Default.FoundRecords);
    }

    private async Task<HttpAnswer?> DescribeAsync(RouteContext context)
    {
        if (await FindRecordAsync(context) is not { TopicPartition: var partition } record)
            return null;
        var view = await context.GetViewAsync();
        var partitions = view.Sample.Topics.GetValueOrDefault(partition.Topic)?.Partitions ?? [];
        if (partitions.FirstOrDefault(one => one.Partition == partition.Partition) is not { } place)
            return null;
        var decoder = new RecordDecoder(RecordQuery.Parse(partition.Topic, context.Query), schemas, context.Clients.Time);
        var readers = new List<RecordReader>();
        foreach (var group in view.ReadersOf(partition.Topic))
        {
            if (!view.Sample.Committed[group].TryGetValue(partition, out var next))
                continue;
            var members = await GroupRoutes.MembersAsync(context, view.Group(group));
            readers.Add(new RecordReader(group, next, members.FirstOrDefault(member => member.Assignment.Contains(partition))?.ClientId));
        }
        return ApiResults.Json(
            new RecordWay(
                (await decoder.DecodeAsync(record, context.Stop)).ToRow(context.Query["whole"] == "true" ? int.MaxValue : Payload.MaxDetailLength),
                record.Key is null ? null : Murmur2.PartitionForKey(record.Key, partitions.Count),
                TopicRoutes.RowOf(view.Sample, partition.Topic, place),
                readers
            ),
            ConsoleJson.Default.RecordWay
        );
    }

    // A browser tells a page nothing about a download. The page therefore sends the request with check=true first, and then polls the download's state.
    private static async Task<HttpAnswer?> DownloadAsync(RouteContext context, Func<RouteContext, Task<HttpAnswer?>> handle)
    {
        var (downloads, id) = (context.Clients.Downloads, context.Query["download"]);
        HttpAnswer? response = null;
        try
        {
            response = await handle(context);
        }
        finally
        {
            var failure = response is null ? Wording.Of("The download failed. Try again.", context.IsKorean) : null;
            downloads.Set(id, new(context.Query["check"] != "true" && response?.Stream is null, failure));
        }
        return response is not null && context.Query["check"] == "true" ? ApiResults.Done(id) : response;
    }

    private static Task<HttpAnswer?> DescribeDownloadAsync(RouteContext context)
    {
        var state = context.Clients.Downloads.Find(context["download"]) ?? new(IsDone: true, Wording.Of("The download may be incomplete.", context.IsKorean));
        return Task.FromResult<HttpAnswer?>(ApiResults.Json(state, ConsoleJson.Default.DownloadState));
    }

    private async Task<HttpAnswer?> ExportAsync(RouteContext context)
    {
        if (await FindTopicAsync(context) is not { } topic)
            return null;
        // The status code is sent before the first fetch, which is too late to report a missing ACL.
        await RequireAsync(context, AclOperation.Read);
        var isCsv = context.Query["format"] == "csv";
        var query = RecordQuery.Parse(topic, context.Query);
        // An export contains all matching records, oldest first.
        if (query.From is SearchFrom.Newest or SearchFrom.Live)
            query = query with { From = SearchFrom.Oldest, Positions = null };
        var ranges = await context.Clients.Search.RequireRangesAsync(query, context.Stop);
        var hidden = ranges.Unstable > 0 ? Wording.Unstable(ranges.Unstable, context.IsKorean) : null;
        if (hidden is not null && ranges.Ranges.Values.All(range => range.From == range.To))
            throw new FormatException(hidden);
        await context.Clients.Search.RequireMemoryAsync(context.Stop);
        var export = new RecordExport(query.Filter, new(query, schemas, context.Clients.Time, detectsJson: false), context.IsKorean);
        var response = new HttpAnswer { ContentType = isCsv ? "text/csv; charset=utf-8" : "application/jsonl" };
        // Topic names contain no characters that need escaping in this header.
        response.AddHeader("Content-Disposition", $"attachment; filename=\"{topic}.{(isCsv ? "csv" : "jsonl")}\"");
        response.Stream = async (output, stop) =>
        {
            using var file = new RecordFile(output, isCsv);
            try
            {
                await export.WriteAsync(context.Clients.Search.ReadAsync(query, ranges.Ranges, schemas is not null, file, stop), file, stop);
            }
            finally
            {
                var problem = export.Problem is null ? hidden : $"{Wording.Of("The export is incomplete.", context.IsKorean)} {export.Problem}";
                context.Clients.Downloads.Set(context.Query["download"], new(IsDone: true, problem));
            }
        };
        return response;
    }

    private static async Task<HttpAnswer?> DownloadValueAsync(RouteContext context)
    {
        if (await FindRecordAsync(context) is not { Value: not null } record)
            return null;
        var response = new HttpAnswer { ContentType = "application/octet-stream", Body = RecordDecoder.Mask(record).Value! };
        response.AddHeader("Content-Disposition", $"attachment; filename=\"{record.Topic}-{record.Partition}-{record.Offset}.bin\"");
        return response;
    }

    private static async Task<HttpAnswer?> DeleteAsync(RouteContext context)
    {
        if (await FindTopicAsync(context) is not { } topic)
            return null;
        await TopicRoutes.RejectInternalAsync(context, topic, "purge it");
        await TopicRoutes.RejectRecreatedAsync(context);
        var partitions = (await context.GetViewAsync()).Sample.Topics[topic].Partitions.Select(partition => new TopicPartition(topic, partition.Partition));
        var ends = (await context.Clients.Admin.ListOnlineOffsetsAsync(partitions, OffsetSpec.Latest, cancellationToken: context.Stop)).ToDictionary(
            end => end.Key,
            end => end.Value.Value.Offset
        );
        foreach (var deleted in (await context.Clients.Admin.DeleteRecordsAsync(ends, cancellationToken: context.Stop)).Values)
        {
            if (deleted.Error is { ErrorCode: ErrorCode.PolicyViolation })
                throw new KafkaException(ErrorCode.PolicyViolation, $"Cannot purge {topic}, because its cleanup.policy does not include delete.");
            _ = deleted.Value;
        }
        await context.Clients.Watch.RefreshAsync(context.Stop);
        return ApiResults.Done(topic);
    }

    private static async Task<ConsumeResult<byte[]?, byte[]?>?> FindRecordAsync(RouteContext context) =>
        await FindTopicAsync(context) is { } topic && int.TryParse(context["partition"], out var partition) && long.TryParse(context["offset"], out var offset)
            ? await context.Clients.Search.FindAsync(new(topic, partition), offset, context.Stop)
            : null;
}
