using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Records;
using Barnabas.Web;
using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Records;

namespace Barnabas.WebConsole.Routes;

/// <summary>The routes that search, tail, export, produce and delete records.</summary>
internal static class RecordRoutes
{
    public static async Task<HttpAnswer?> ProduceAsync(Asked asked)
    {
        if (await FindTopicAsync(asked) is not { } topic)
            return null;
        var record = asked.Read(ConsoleJson.Default.NewRecordForm);
        if (record.Headers?.Any(header => header?.Key is null) == true)
            throw new FormatException("A header needs a key.");
        return Written(await asked.Clients.Writer.WriteAsync(topic, record, asked.Stop));
    }

    // Browsers receive an event stream. Other clients, such as curl, receive one complete response.
    public static async Task<HttpAnswer?> SearchAsync(Asked asked)
    {
        if (await FindTopicAsync(asked) is not { } topic)
            return null;
        var query = RecordQuery.Parse(topic, asked.Query);
        var found = asked.Clients.Search.RunAsync(query, asked.Stop);
        if (query.From == SearchFrom.Live || (asked.Request.Header("Accept") ?? "").Contains(Events.ContentType, StringComparison.Ordinal))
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

    public static async Task<HttpAnswer?> DescribeAsync(Asked asked)
    {
        if (await FindTopicAsync(asked) is not { } topic)
            return null;
        if (!int.TryParse(asked["partition"], out var number) || !long.TryParse(asked["offset"], out var offset))
            return null;
        var partition = new TopicPartition(topic, number);
        var picture = await asked.GetViewAsync();
        var partitions = picture.Sample.Topics[partition.Topic].Partitions;
        if (
            partitions.FirstOrDefault(one => one.Partition == partition.Partition) is not { } place
            || await asked.Clients.Search.FindAsync(partition, offset, asked.Stop) is not { } record
        )
            return null;
        var readers = new List<RecordReader>();
        foreach (var group in picture.ReadersOf(partition.Topic))
        {
            if (!picture.Sample.Committed[group].TryGetValue(partition, out var next))
                continue;
            var members = await GroupRoutes.MembersAsync(asked, picture.Group(group));
            readers.Add(new RecordReader(group, next, members.FirstOrDefault(member => member.Assignment.Contains(partition))?.ClientId));
        }
        return ApiResults.Json(
            new RecordWay(
                RecordSearch.Row(ConnectRecords.Mask(record), PayloadFormatter.MaxDetailLength),
                record.Key is null ? null : Murmur2.PartitionForKey(record.Key, partitions.Count),
                TopicRoutes.RowOf(picture.Sample, partition.Topic, place),
                readers
            ),
            ConsoleJson.Default.RecordWay
        );
    }

    public static async Task<HttpAnswer?> ExportAsync(Asked asked)
    {
        if (await FindTopicAsync(asked) is not { } topic)
            return null;
        // The status code is sent before the first fetch, which is too late to report a missing ACL.
        string[] topics = [topic];
        var described = await asked.Clients.Admin.DescribeTopicsAsync(topics, includeAuthorizedOperations: true, cancellationToken: asked.Stop);
        if (described[topic].Value.AuthorizedOperations is not int.MinValue and var allowed && (allowed & AclOperations.Bit(AclOperation.Read)) == 0)
            throw new KafkaException(ErrorCode.TopicAuthorizationFailed, $"Not authorized to access topics: [{topic}]");
        var isCsv = asked.Query["format"] == "csv";
        var query = RecordQuery.Parse(topic, asked.Query);
        // An export contains all matching records, oldest first.
        if (query.From is SearchFrom.Newest or SearchFrom.Live)
            query = query with { From = SearchFrom.Oldest, Positions = null };
        var answer = new HttpAnswer { ContentType = isCsv ? "text/csv; charset=utf-8" : "application/jsonl" };
        // Topic names contain no characters that need escaping in this header.
        answer.AddHeader("Content-Disposition", $"attachment; filename=\"{topic}.{(isCsv ? "csv" : "jsonl")}\"");
        answer.Stream = (output, stop) => RecordFile.WriteAsync(asked.Clients.Search.ReadAsync(query, stop), isCsv, output, stop);
        return answer;
    }

    public static async Task<HttpAnswer?> CopyAsync(Asked asked)
    {
        if (await FindTopicAsync(asked) is not { } topic)
            return null;
        var copy = asked.Read(ConsoleJson.Default.RecordCopy);
        return await asked.Clients.Search.FindAsync(new TopicPartition(topic, copy.Partition), copy.Offset, asked.Stop) is { } record
            ? Written(await asked.Clients.Writer.WriteAgainAsync(copy.Topic, record, asked.Stop))
            : null;
    }

    public static async Task<HttpAnswer?> DeleteAsync(Asked asked)
    {
        if (await FindTopicAsync(asked) is not { } topic)
            return null;
        var partitions = (await asked.GetViewAsync())
            .Sample.Topics[topic]
            .Partitions.ToDictionary(partition => new TopicPartition(topic, partition.Partition), _ => OffsetSpec.Latest);
        var ends = (await asked.Clients.Admin.ListOffsetsAsync(partitions, cancellationToken: asked.Stop)).ToDictionary(
            end => end.Key,
            end => end.Value.Value.Offset
        );
        foreach (var deleted in (await asked.Clients.Admin.DeleteRecordsAsync(ends, cancellationToken: asked.Stop)).Values)
            _ = deleted.Value;
        await asked.Clients.Watch.RefreshAsync(asked.Stop);
        return ApiResults.Done(topic);
    }

    // The cached view may be older than the topic.
    private static async Task<string?> FindTopicAsync(Asked asked)
    {
        var topic = asked["topic"];
        if (!(await asked.GetViewAsync()).Sample.Topics.ContainsKey(topic))
            await asked.Clients.Watch.RefreshAsync(asked.Stop);
        return (await asked.GetViewAsync()).Sample.Topics.ContainsKey(topic) ? topic : null;
    }

    private static HttpAnswer Written(Client.Producer.DeliveryReport report) => ApiResults.Done($"{report.TopicPartition.Partition}:{report.Offset}");
}
