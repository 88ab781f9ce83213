using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Connect.Data;
using Barnabas.Connect.Elasticsearch.Documents;
using Barnabas.Connect.Elasticsearch.Settings;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Elasticsearch.Bulk;

/// <summary>Creates indexes and data streams, and adds the fields of schemas to their mappings. Belongs to one task.</summary>
internal sealed class IndexSetup(SinkConfig config, SearchClient client, SinkTaskContext context)
{
    // A router can name a new index for every hour.
    // A write re-creates a deleted index without a mapping, and its response does not show that.
    private static readonly TimeSpan MappingLifetime = TimeSpan.FromSeconds(1);

    private readonly HashSet<(string Index, Schema? Schema)> _known = [];
    private readonly HashSet<(string Index, Schema? Schema)> _rejected = [];
    private long _expiredAt = context.Time.GetTimestamp();

    // Otherwise the first write creates an index, which needs no further privileges.
    private bool _checksAll = config.Indexes.AreDataStreams || config.Indexes.MustExist;

    /// <summary>Handles a write that found no index, because the server does not create indexes automatically.</summary>
    public void OnIndexMissing()
    {
        _known.Clear();
        _checksAll = true;
    }

    /// <summary>Has the mappings checked again, at most once per second. Returns whether they have expired.</summary>
    public bool ExpireMappings()
    {
        if (context.Time.GetElapsedTime(_expiredAt) < MappingLifetime)
            return false;
        _known.RemoveWhere(entry => entry.Schema is not null);
        _expiredAt = context.Time.GetTimestamp();
        return true;
    }

    /// <summary>Whether <see cref="PrepareAsync"/> must precede a change.</summary>
    public bool IsNeededFor(Change change) => (_checksAll || change.Schema is not null) && !_known.Contains((change.Index, change.Schema));

    /// <exception cref="DestinationException">A request failed, or the destination must exist and does not.</exception>
    public async Task PrepareAsync(Change change, CancellationToken cancellationToken)
    {
        var existing = await ReadMappingAsync(change.Index, cancellationToken);

        // A data stream's mapping comes from its template, and additions would end at the next rollover.
        if (change.Schema is { } schema && !config.Indexes.AreDataStreams && (existing.Count == 0 || !_rejected.Contains((change.Index, schema))))
        {
            var wanted = Mappings.Of(schema, new(config.CompactsMaps, HasMapping: true));
            try
            {
                if (Mappings.KeepMissing(wanted, existing))
                    await PutMappingAsync(change.Index, wanted, cancellationToken);
            }
            catch (DestinationException error)
                when (existing.Count > 0 && error.Result is { Status: 400, Type: not "index_closed_exception" } or { Type: "security_exception" })
            {
                // The index has another owner or a limit, and may still accept the documents.
                SearchLogMessages.MappingNotExtended(context.Logger, change.Index, error.Message);
                _rejected.AddBounded((change.Index, change.Schema));
            }
        }

        _known.AddBounded((change.Index, change.Schema));
    }

    /// <summary>Returns the mapping of an index, which it creates if necessary.</summary>
    /// <exception cref="DestinationException">A request failed, or the destination must exist and does not.</exception>
    public async Task<JsonObject> ReadMappingAsync(string index, CancellationToken cancellationToken)
    {
        var path = Uri.EscapeDataString(index);
        try
        {
            return await ReadAsync();
        }
        catch (DestinationException error) when (error.Result.Status == 404 && !config.Indexes.MustExist)
        {
            await (config.Indexes.AreDataStreams ? CreateDataStreamAsync(index, cancellationToken) : PutAsync(path, null, cancellationToken));
            // An index template may have supplied a mapping.
            return await ReadAsync();
        }

        Task<JsonObject> ReadAsync() => client.SendAsync(HttpMethod.Get, $"{path}/_mapping", default, NewestMapping, cancellationToken);
    }

    /// <summary>Adds fields to a mapping. The older indexes of an alias or a data stream may have other types for them, and stay unchanged.</summary>
    /// <exception cref="DestinationException">The request failed.</exception>
    public Task PutMappingAsync(string index, JsonObject mapping, CancellationToken cancellationToken) =>
        PutAsync($"{Uri.EscapeDataString(index)}/_mapping?write_index_only=true", mapping, cancellationToken);

    // An alias can have several indexes, and a rollover raises the number in the name.
    private static JsonObject NewestMapping(JsonElement indexes) =>
        JsonObject.Create(indexes.EnumerateObject().MaxBy(index => index.Name, StringComparer.Ordinal).Value.GetProperty("mappings").Clone()) ?? [];

    private async Task CreateDataStreamAsync(string name, CancellationToken cancellationToken)
    {
        var path = $"_data_stream/{Uri.EscapeDataString(name)}";
        try
        {
            await PutAsync(path, null, cancellationToken);
        }
        catch (DestinationException error)
            when (config.Values.GetBoolean("data.stream.enabled")
                && error.Result.Reason?.Contains("no matching index template", StringComparison.Ordinal) == true
            )
        {
            var template = config.Values.GetString("data.streams.existing.index.template.name") is { Length: > 0 } given ? given : name;
            var body = new JsonObject { ["index_patterns"] = new JsonArray((JsonNode)name), ["data_stream"] = new JsonObject() };
            await PutAsync($"_index_template/{Uri.EscapeDataString(template)}?create=true", body, cancellationToken);
            await PutAsync(path, null, cancellationToken);
        }
    }

    private async Task PutAsync(string path, JsonObject? body, CancellationToken cancellationToken)
    {
        try
        {
            await client.SendAsync(HttpMethod.Put, path, Encoding.UTF8.GetBytes(body?.ToJsonString() ?? ""), _ => true, cancellationToken);
        }
        catch (DestinationException error) when (error.Result.Type == "resource_already_exists_exception")
        {
            // Another task has created it.
        }
    }
}
