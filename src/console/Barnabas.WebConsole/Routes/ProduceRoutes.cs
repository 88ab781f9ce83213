using Barnabas.Client.Producer;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Schemas;
using Barnabas.Web;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Records;
using Barnabas.WebConsole.Registry;

namespace Barnabas.WebConsole.Routes;

/// <summary>The routes that produce and resend records. WRITE on a topic allows its two subjects; others require the ACLs of the schema pages.</summary>
/// <param name="codec">The schema registry, or null if the console has none.</param>
internal sealed class ProduceRoutes(RegistryCodec? codec)
{
    public static async Task<HttpAnswer?> CopyAsync(RouteContext context)
    {
        if (await RecordRoutes.FindTopicAsync(context) is not { } topic)
            return null;
        var copy = context.Read(ConsoleJson.Default.RecordCopy);
        // The producer would auto-create a mistyped topic.
        if (copy.Topic is not null && !await RecordRoutes.ExistsAsync(context, copy.Topic))
            return ApiResults.Failed(404, $"Topic {copy.Topic} not found.");
        await TopicRoutes.RejectInternalAsync(context, copy.Topic ?? topic, "produce to it");
        await RecordRoutes.RequireAsync(context, AclOperation.Write, copy.Topic);
        if (await context.Clients.Search.FindAsync(new TopicPartition(topic, copy.Partition), copy.Offset, context.Stop) is not { } record)
            return null;
        if (copy.Timestamp is { } shown && shown != record.Timestamp)
            throw new FormatException($"Offset {copy.Offset} now holds a different record. The topic may have been re-created. Reload the page.");
        return Written(await context.Clients.Writer.WriteAgainAsync(copy.Topic, record, context.Stop));
    }

    public async Task<HttpAnswer?> ProduceAsync(RouteContext context)
    {
        if (await RecordRoutes.FindTopicAsync(context) is not { } topic)
            return null;
        var record = context.Read(ConsoleJson.Default.NewRecordForm);
        await TopicRoutes.RejectInternalAsync(context, topic, "produce to it");
        // A producer that may write to no topic fails with an error about the cluster.
        await RecordRoutes.RequireAsync(context, AclOperation.Write);
        if (record.Headers?.Any(header => header?.Key is null) == true)
            throw new FormatException("A header needs a key.");
        if (record.Partition is { } partition)
        {
            // The producer would wait max.block.ms for the partition to appear.
            string[] topics = [topic];
            var count = (await context.Clients.Admin.DescribeTopicsAsync(topics, cancellationToken: context.Stop))[topic].Value.Partitions.Count;
            if (partition < 0 || partition >= count)
                throw new FormatException($"Topic {topic} has no partition {partition}. Its partitions are 0 to {count - 1}.");
        }
        return await SchemaRoutes.CallAsync(context, async timeout =>
        {
            var key = await SerializeAsync(context, record, isValue: false, timeout);
            var value = await SerializeAsync(context, record, isValue: true, timeout);
            return Written(await context.Clients.Writer.WriteAsync(topic, record, key, value, context.Stop));
        });
    }

    /// <summary>Lists the subjects with which the user may produce to the topic.</summary>
    public async Task<HttpAnswer?> ListSubjectsAsync(RouteContext context)
    {
        if (await RecordRoutes.FindTopicAsync(context) is null)
            return null;
        if (codec is null)
            return ApiResults.Json([], RecordsJson.Default.Names);
        var isAllowed = await AuthorizeSubjectsAsync(context);
        return await SchemaRoutes.CallAsync(context, async timeout =>
            ApiResults.Json([.. (await codec.Client.GetSubjectsAsync(timeout)).Where(isAllowed).Order(StringComparer.Ordinal)], RecordsJson.Default.Names)
        );
    }

    // Checked before the registry is called, because validation errors reveal the schema.
    private static async Task<Func<string, bool>> AuthorizeSubjectsAsync(RouteContext context)
    {
        await RecordRoutes.RequireAsync(context, AclOperation.Write);
        var cluster = await context.Clients.Admin.DescribeClusterAsync(includeAuthorizedOperations: true, cancellationToken: context.Stop);
        var (topic, mayUseAll) = (context["topic"], context.Clients.IsAllowed(cluster, AclOperation.DescribeConfigs));
        return subject => mayUseAll || subject == topic + "-key" || subject == topic + "-value";
    }

    private static HttpAnswer Written(DeliveryReport report) => ApiResults.Done($"{report.TopicPartition.Partition}:{report.Offset}");

    private async Task<byte[]?> SerializeAsync(RouteContext context, NewRecordForm record, bool isValue, CancellationToken timeout)
    {
        var (text, choice) = isValue ? (record.Value, record.ValueSchema) : (record.Key, record.KeySchema);
        if (text is null || choice is null)
            return RecordWriter.Serialize(text, record.Form, isValue);
        if (codec is null)
            throw new FormatException(SchemaLookup.NotConfigured);
        _ = SubjectClient.Escape(choice.Subject);
        if (!(await AuthorizeSubjectsAsync(context))(choice.Subject))
            throw new KafkaException(ErrorCode.ClusterAuthorizationFailed, $"Subject {choice.Subject} requires DESCRIBE and DESCRIBE_CONFIGS on the cluster.");
        var subjects = new SubjectClient(codec.Client);
        await subjects.RequireAddressableAsync(choice.Subject, timeout);
        // The codec caches numbered versions, whose schema changes if the subject is deleted and registered again.
        var schema = choice.Version is { } version
            ? await codec.GetAsync(new(await subjects.GetIdAsync(choice.Subject, version, timeout)), choice.Subject, timeout)
            : await codec.GetVersionAsync(choice.Subject, null, timeout);
        try
        {
            return schema.EncodeFromJson(text, JsonStyle.Readable, string.IsNullOrWhiteSpace(choice.Message) ? null : choice.Message.Trim());
        }
        catch (InvalidDataException error)
        {
            var part = isValue ? "value" : "key";
            throw new FormatException($"The {part} does not match version {schema.Version ?? choice.Version} of {choice.Subject}: {error.Message}");
        }
    }
}
