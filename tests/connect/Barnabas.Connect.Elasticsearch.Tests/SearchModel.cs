using System.Text.Json;
using System.Text.Json.Nodes;

namespace Barnabas.Connect.Elasticsearch.Tests;

/// <summary>
/// The part of the REST API that the sink uses, in memory. The field <c>n</c> is a number. <see cref="OpenSearchTests"/> runs the same tests against the
/// real server. Thread-safe.
/// </summary>
internal sealed class SearchModel
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, JsonNode> _mappings = [];
    private readonly HashSet<string> _closed = [];

    // A deleted document keeps its version.
    private readonly Dictionary<(string Index, string Id), (long Version, JsonNode? Source)> _documents = [];

    /// <summary>Whether reads omit the field <c>vector</c> by default, as those of Elasticsearch 9.2 do.</summary>
    public bool OmitsVectors { get; set; }

    /// <summary>Whether the user may only write documents.</summary>
    public bool DeniesMappings { get; set; }

    /// <summary>Splits a bulk request into its actions and sources.</summary>
    public static IEnumerable<(string Action, JsonNode Target, string? Source)> ItemsOf(string body)
    {
        Assert.EndsWith("\n", body, StringComparison.Ordinal);
        for (var lines = new Queue<string>(body[..^1].Split('\n')); lines.Count > 0; )
        {
            var (action, target) = JsonNode.Parse(lines.Dequeue())!.AsObject().Single();
            yield return (action, target!, action == "delete" ? null : lines.Dequeue());
        }
    }

    public static JsonObject Error(int status, string type, string reason) =>
        new()
        {
            ["status"] = status,
            ["error"] = new JsonObject { ["type"] = type, ["reason"] = reason },
        };

    public (int Status, string Body) Handle(string method, string path, string body)
    {
        lock (_gate)
        {
            var hasVectors = path.EndsWith("?_source_exclude_vectors=false", StringComparison.Ordinal);
            var response = (method, path.Split('?')[0].Split('/')) switch
            {
                (_, ["_bulk"]) => List("items", ItemsOf(body).Select(item => new JsonObject { [item.Action] = Write(item.Action, item.Target, item.Source) })),
                (_, ["_mget"]) when hasVectors && !OmitsVectors => Error(400, "illegal_argument_exception", "unrecognized parameter"),
                (_, ["_mget"]) => List("docs", JsonNode.Parse(body)!["docs"]!.AsArray().Select(id => Get(id!, hasVectors))),
                (_, [_, "_mapping"]) when DeniesMappings => Error(403, "security_exception", "no permissions"),
                ("PUT", ["_data_stream", var stream]) => Done(_mappings.TryAdd(stream, new JsonObject())),
                ("PUT", [var index]) => _mappings.TryAdd(index, new JsonObject()) ? [] : Error(400, "resource_already_exists_exception", index),
                (_, [var index, ..]) when !_mappings.ContainsKey(index) => Error(404, "index_not_found_exception", $"no such index [{index}]"),
                ("GET", [var index, "_mapping"]) => new JsonObject { [index] = new JsonObject { ["mappings"] = _mappings[index].DeepClone() } },
                ("PUT", [var index, "_mapping"]) => Done(Merge(_mappings[index], JsonNode.Parse(body)!)),
                ("DELETE", [var index]) => Done(Delete(index)),
                (_, [var index, "_close"]) => Done(_closed.Add(index)),
                (_, [var index, "_open"]) => Done(_closed.Remove(index)),
                (_, [_, "_refresh"]) => new JsonObject { ["_shards"] = new JsonObject { ["failed"] = 0 } },
                (_, [var index, "_search"]) => new JsonObject
                {
                    ["hits"] = List(
                        "hits",
                        _documents.Where(pair => pair.Key.Index == index && pair.Value.Source is not null).Select(pair => Read(index, pair.Key.Id))
                    ),
                },
                _ => Error(400, "unknown_request", path),
            };
            return ((int?)response["status"] ?? 200, response.ToJsonString());
        }
    }

    private static JsonObject Done(object _) => [];

    private static JsonObject List(string name, IEnumerable<JsonObject> entries) => new() { [name] = new JsonArray([.. entries]) };

    private static JsonNode Merge(JsonNode mapping, JsonNode added)
    {
        foreach (var (name, value) in added.AsObject())
            mapping[name] = mapping[name] is JsonObject existing ? Merge(existing.DeepClone(), value!) : value!.DeepClone();
        return mapping;
    }

    private bool Delete(string index)
    {
        foreach (var key in _documents.Keys.Where(key => key.Index == index).ToList())
            _documents.Remove(key);
        return _mappings.Remove(index);
    }

    private JsonObject Get(JsonNode id, bool hasVectors)
    {
        var document = Read((string)id["_index"]!, (string)id["_id"]!);
        if (OmitsVectors && !hasVectors)
            document["_source"]?.AsObject().Remove("vector");
        return document;
    }

    private JsonObject Read(string index, string id)
    {
        var (version, source) = _documents.GetValueOrDefault((index, id));
        return new()
        {
            ["_index"] = index,
            ["_id"] = id,
            ["found"] = source is not null,
            ["_version"] = version,
            ["_source"] = source?.DeepClone(),
        };
    }

    private JsonObject Write(string action, JsonNode target, string? text)
    {
        var key = (Index: (string)target["_index"]!, Id: (string?)target["_id"] ?? $"generated-{_documents.Count}");
        _mappings.TryAdd(key.Index, new JsonObject());
        if (_closed.Contains(key.Index))
            return Error(400, "index_closed_exception", "closed");
        var source = text is null ? null : JsonNode.Parse(text);
        if (source?["n"]?.GetValueKind() == JsonValueKind.String)
            return Error(400, "mapper_parsing_exception", $"failed to parse field [n] of type [long] in document. Preview of field's value: '{source["n"]}'");
        var isKnown = _documents.TryGetValue(key, out var stored);
        var version = (long?)target["version"] ?? stored.Version + 1;
        var isOutdated = isKnown && (version < stored.Version || (version == stored.Version && (string?)target["version_type"] == "external"));
        if (isOutdated || (action == "create" && stored.Source is not null))
            return Error(409, "version_conflict_engine_exception", $"[{key.Id}]: version conflict, current version [{stored.Version}] is higher");
        _documents[key] = (version, source);
        return new()
        {
            ["status"] =
                stored.Source is not null ? 200
                : source is null ? 404
                : 201,
        };
    }
}
