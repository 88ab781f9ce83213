using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Records;
using Barnabas.Web;
using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Records;
using static Barnabas.WebConsole.Routes.RouteEffect;
using static Barnabas.WebConsole.Routes.RoutePermission;

namespace Barnabas.WebConsole.Routes;

/// <summary>The routes that search, tail, export, produce and delete records.</summary>
internal static class RecordRoutes
{
    public static Route[] Create(ConsoleOptions _) =>
        [
            new("GET", "/api/topics/{topic}/records", SignedIn, Read, SearchAsync),
            new("GET", "/api/topics/{topic}/records/{partition}/{offset}", SignedIn, Read, DescribeAsync),
            new("GET", "/api/topics/{topic}/file", SignedIn, Read, ExportAsync),
            new("POST", "/api/topics/{topic}/records", SignedIn, Write, ProduceAsync),
            new("POST", "/api/topics/{topic}/copies", SignedIn, Write, CopyAsync),
            new("DELETE", "/api/topics/{topic}/records", SignedIn, Write, DeleteAsync),
        ];

    public static async Task<HttpAnswer?> ProduceAsync(RouteContext context)
    {
        if (await FindTopicAsync(context) is not { } topic)
            return null;
        var record = context.Read(ConsoleJson.Default.NewRecordForm);
        if (record.Headers?.Any(header => header?.Key is null) == true)
            throw new FormatException("A header needs a key.");
        return Written(await context.Clients.Writer.WriteAsync(topic, record, context.Stop));
    }

    // Browsers receive an event stream. Other clients, such as curl, receive one complete response.
    public static async Task<HttpAnswer?> SearchAsync(RouteContext context)
    {
        if (await FindTopicAsync(context) is not { } topic)
            return null;
        var query = RecordQuery.Parse(topic, context.Query);
        var found = context.Clients.Search.RunAsync(query, context.Stop);
        if (query.From == SearchFrom.Live || (context.Request.Header("Accept") ?? "").Contains(Events.ContentType, StringComparison.Ordinal))
            return Events.Of(found, ConsoleJson.Default.FoundRecords);
        var rows = new List<RecordRow>();
        var last = new FoundRecords([], 0, 0, null);
        await foreach (var part in found)
        {
            rows.AddRange(part.Records);
            last = part;
        }
        rows.Sort(RecordRow.Compare);
        if (query.From == SearchFrom.Newest)
            rows.Reverse();
        return ApiResults.Json(last with { Records = [.. rows.Take(query.Most)] }, ConsoleJson.Default.FoundRecords);
    }

    public static async Task<HttpAnswer?> DescribeAsync(RouteContext context)
    {
        if (await FindTopicAsync(context) is not { } topic)
            return null;
        if (!int.TryParse(context["partition"], out var number) || !long.TryParse(context["offset"], out var offset))
            return null;
        var partition = new TopicPartition(topic, number);
        var view = await context.GetViewAsync();
        var partitions = view.Sample.Topics[partition.Topic].Partitions;
        if (
            partitions.FirstOrDefault(one => one.Partition == partition.Partition) is not { } place
            || await context.Clients.Search.FindAsync(partition, offset, context.Stop) is not { } record
        )
            return null;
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
                RecordSearch.Row(ConnectRecords.Mask(record), PayloadFormatter.MaxDetailLength),
                record.Key is null ? null : Murmur2.PartitionForKey(record.Key, partitions.Count),
                TopicRoutes.RowOf(view.Sample, partition.Topic, place),
                readers
            ),
            ConsoleJson.Default.RecordWay
        );
    }

    public static async Task<HttpAnswer?> ExportAsync(RouteContext context)
    {
        if (await FindTopicAsync(context) is not { } topic)
            return null;
        // The status code is sent before the first fetch, which is too late to report a missing ACL.
        string[] topics = [topic];
        var described = await context.Clients.Admin.DescribeTopicsAsync(topics, includeAuthorizedOperations: true, cancellationToken: context.Stop);
        if (described[topic].Value.AuthorizedOperations is not int.MinValue and var allowed && (allowed & AclOperations.Bit(AclOperation.Read)) == 0)
            throw new KafkaException(ErrorCode.TopicAuthorizationFailed, $"Not authorized to access topics: [{topic}]");
        var isCsv = context.Query["format"] == "csv";
        var query = RecordQuery.Parse(topic, context.Query);
        // An export contains all matching records, oldest first.
        if (query.From is SearchFrom.Newest or SearchFrom.Live)
            query = query with { From = SearchFrom.Oldest, Positions = null };
        var response = new HttpAnswer { ContentType = isCsv ? "text/csv; charset=utf-8" : "application/jsonl" };
        // Topic names contain no characters that need escaping in this header.
        response.AddHeader("Content-Disposition", $"attachment; filename=\"{topic}.{(isCsv ? "csv" : "jsonl")}\"");
        response.Stream = (output, stop) => RecordFile.WriteAsync(context.Clients.Search.ReadAsync(query, stop), isCsv, output, stop);
        return response;
    }

    public static async Task<HttpAnswer?> CopyAsync(RouteContext context)
    {
        if (await FindTopicAsync(context) is not { } topic)
            return null;
        var copy = context.Read(ConsoleJson.Default.RecordCopy);
        return await context.Clients.Search.FindAsync(new TopicPartition(topic, copy.Partition), copy.Offset, context.Stop) is { } record
            ? Written(await context.Clients.Writer.WriteAgainAsync(copy.Topic, record, context.Stop))
            : null;
    }

    public static async Task<HttpAnswer?> DeleteAsync(RouteContext context)
    {
        if (await FindTopicAsync(context) is not { } topic)
            return null;
        var partitions = (await context.GetViewAsync())
            .Sample.Topics[topic]
            .Partitions.ToDictionary(partition => new TopicPartition(topic, partition.Partition), _ => OffsetSpec.Latest);
        var ends = (await context.Clients.Admin.ListOffsetsAsync(partitions, cancellationToken: context.Stop)).ToDictionary(
            end => end.Key,
            end => end.Value.Value.Offset
        );
        foreach (var deleted in (await context.Clients.Admin.DeleteRecordsAsync(ends, cancellationToken: context.Stop)).Values)
            _ = deleted.Value;
        await context.Clients.Watch.RefreshAsync(context.Stop);
        return ApiResults.Done(topic);
    }

    // The cached view may be older than the topic.
    private static async Task<string?> FindTopicAsync(RouteContext context)
    {
        var topic = context["topic"];
        if (!(await context.GetViewAsync()).Sample.Topics.ContainsKey(topic))
            await context.Clients.Watch.RefreshAsync(context.Stop);
        return (await context.GetViewAsync()).Sample.Topics.ContainsKey(topic) ? topic : null;
    }

    private static HttpAnswer Written(Client.Producer.DeliveryReport report) => ApiResults.Done($"{report.TopicPartition.Partition}:{report.Offset}");
}
