using System.Buffers;
using System.Text.Json;
using Barnabas.Connect.Elasticsearch.Documents;

namespace Barnabas.Connect.Elasticsearch.Bulk;

/// <summary>One bulk request for distinct documents, preceded by a read of those whose items depend on their stored state.</summary>
internal sealed class BulkRequest
{
    public const string Path = "_bulk?filter_path=items.*.status,items.*.error,items.*.failure_store";

    public List<PendingDocument> Documents { get; } = [];

    /// <summary>An estimate of the request's size.</summary>
    public long Bytes { get; private set; }

    /// <summary>The items, in the order of the documents.</summary>
    public BulkItem[] Items { get; private set; } = [];

    /// <summary>The result of each item; empty if the whole request failed.</summary>
    public ItemResult[] Results { get; private set; } = [];

    /// <summary>The failure of the whole request, or null. The server may still apply any of its items.</summary>
    public DestinationException? Failure { get; private set; }

    /// <summary>Returns the results in a response, which must have one for each document.</summary>
    public static JsonElement.ArrayEnumerator Entries(JsonElement response, string name, int count) =>
        response.GetProperty(name) is var entries && entries.GetArrayLength() == count
            ? entries.EnumerateArray()
            : throw new JsonException($"it has {entries.GetArrayLength()} results for {count} documents");

    /// <summary>Adds a document, unless the request has others and would become too large.</summary>
    public bool TryAdd(PendingDocument document, int maxCount, long maxBytes)
    {
        var bytes = Bytes + document.Bytes;
        if (Documents.Count > 0 && (Documents.Count >= maxCount || bytes > maxBytes))
            return false;
        Documents.Add(document);
        Bytes = bytes;
        return true;
    }

    /// <summary>Reads the stored documents, and builds the items.</summary>
    public async Task PrepareAsync(DocumentReader reader, RejectedValues rejected, CancellationToken cancellationToken)
    {
        try
        {
            var stored = await reader.ReadAsync(Documents.FindAll(document => document.NeedsStored), cancellationToken);
            Items = [.. Documents.Select(document => document.ToItem(stored.GetValueOrDefault(document), rejected))];
        }
        catch (DestinationException failure)
        {
            Failure = failure;
        }
    }

    public async Task SendAsync(SearchClient client, CancellationToken cancellationToken)
    {
        if (Failure is not null)
            return;
        try
        {
            Results = await client.SendAsync(HttpMethod.Post, Path, WriteBody(), ReadResults, cancellationToken);
        }
        catch (DestinationException failure) when (failure.Result.Status == 413 && Items.Length == 1)
        {
            Results = [new(413, "request_too_large", "The document alone exceeds http.max_content_length, or the limit of a proxy")];
        }
        catch (DestinationException failure)
        {
            Failure = failure;
        }
    }

    private static string ActionOf(in BulkItem item) =>
        item.Source is null ? "delete"
        : item.Change.Mode is WriteMode.CreateOnce or WriteMode.CreateByKey ? "create"
        : "index";

    private ReadOnlyMemory<byte> WriteBody()
    {
        var body = new ArrayBufferWriter<byte>((int)Math.Min(Bytes, 1 << 24));
        using var writer = new Utf8JsonWriter(body, DocumentJson.Options);
        foreach (var item in Items)
        {
            writer.WriteStartObject();
            writer.WriteStartObject(ActionOf(item));
            writer.WriteString("_index"u8, item.Change.Index);
            if (item.Change.Id is { } id)
                writer.WriteString("_id"u8, id);
            if (item.Version is { } version)
            {
                writer.WriteNumber("version"u8, version);
                writer.WriteString("version_type"u8, item.Change.Mode is WriteMode.OffsetVersion or WriteMode.ByPosition ? "external_gte"u8 : "external"u8);
            }

            writer.WriteEndObject();
            writer.WriteEndObject();
            writer.Flush();
            writer.Reset();
            body.Write("\n"u8);
            if (item.Source is null)
                continue;
            body.Write(item.Source);
            body.Write("\n"u8);
        }

        return body.WrittenMemory;
    }

    private ItemResult[] ReadResults(JsonElement response) =>
        [
            .. Entries(response, "items", Items.Length)
                .Select((item, index) => item.GetProperty(ActionOf(Items[index])))
                .Select(result => ItemResult.Read(result.GetProperty("status"u8).GetInt32(), result)),
        ];
}
