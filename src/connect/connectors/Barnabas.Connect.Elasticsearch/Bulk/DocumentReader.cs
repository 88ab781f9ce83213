using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Connect.Elasticsearch.Documents;

namespace Barnabas.Connect.Elasticsearch.Bulk;

/// <summary>Reads whole documents, so that they can be merged and written again. Thread-safe.</summary>
internal sealed class DocumentReader(SearchClient client, TimeProvider time)
{
    // Since 9.2, Elasticsearch omits vectors by default. Other servers reject this parameter. An include pattern would work on all of them, but would make
    // the server parse the source and round its decimals.
    private const string PathWithVectors = "_mget?_source_exclude_vectors=false";

    // The server may be upgraded meanwhile.
    private static readonly TimeSpan RejectionLifetime = TimeSpan.FromMinutes(1);

    private long _rejectedAt;

    /// <exception cref="DestinationException">The request failed, or a document cannot be read.</exception>
    public async Task<Dictionary<PendingDocument, StoredDocument>> ReadAsync(List<PendingDocument> wanted, CancellationToken cancellationToken)
    {
        if (wanted.Count == 0)
            return [];
        var ids = wanted.Select(document => (JsonNode?)new JsonObject { ["_index"] = document.Next.Index, ["_id"] = document.Next.Id });
        var body = Encoding.UTF8.GetBytes(new JsonObject { ["docs"] = new JsonArray([.. ids]) }.ToJsonString());
        if (Volatile.Read(ref _rejectedAt) is var rejectedAt && (rejectedAt == 0 || time.GetElapsedTime(rejectedAt) > RejectionLifetime))
        {
            try
            {
                return await client.SendAsync(HttpMethod.Post, PathWithVectors, body, Read, cancellationToken);
            }
            catch (DestinationException error) when (error.Result.Status == 400)
            {
                Volatile.Write(ref _rejectedAt, time.GetTimestamp());
            }
        }

        return await client.SendAsync(HttpMethod.Post, "_mget", body, Read, cancellationToken);

        Dictionary<PendingDocument, StoredDocument> Read(JsonElement response) =>
            wanted
                .Zip(BulkRequest.Entries(response, "docs", wanted.Count))
                .ToDictionary(pair => pair.First, pair => ReadDocument(pair.Second, pair.First.Next.Index));
    }

    private static StoredDocument ReadDocument(JsonElement document, string index)
    {
        var result = ItemResult.Read(200, document);
        if (result.Type == "index_not_found_exception" || (result.Type is null && !document.GetProperty("found").GetBoolean()))
            return default;
        if (result.Type is not null)
            throw new DestinationException($"Failed to read a document of {index}: {result.Type}: {result.Reason}");
        if (!document.TryGetProperty("_source", out var source))
            throw new DestinationException($"Failed to update a document of {index}, because its mapping disables _source");

        // The server derives these embeddings from text that the update may change.
        var fields = JsonObject.Create(source.Clone());
        fields?.Remove("_inference_fields");
        return new(document.GetProperty("_version").GetInt64(), fields);
    }
}
