using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using Avro;
using Barnabas.SchemaRegistry;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Barnabas.Tests.Support;

/// <summary>
/// An in-memory schema registry on a free port that follows Confluent's REST API reference. Enforces BACKWARD compatibility for Avro, and treats all other
/// schemas as compatible.
/// </summary>
public sealed class TestRegistry : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly List<JsonObject> _schemas = [];
    private readonly Dictionary<string, List<int>> _subjects = [];
    private readonly WebApplication _server;

    private TestRegistry()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        _server = builder.Build();
        _server.Urls.Add("http://127.0.0.1:0");
        _server.Use(
            async (context, next) =>
            {
                Requests.Enqueue($"{context.Request.Method} {context.Request.Path}{context.Request.QueryString}");
                if (Instead is not { } answer || !await answer(context))
                    await next();
            }
        );
        _server.MapGet("/subjects", () => Locked(() => Json(new JsonArray([.. _subjects.Keys.Select(subject => (JsonNode)subject)]))));
        _server.MapGet("/schemas/ids/{id:int}", (int id) => Locked(() => Schema(id)));
        _server.MapGet("/subjects/{subject}/versions/{version}", (string subject, string version) => Locked(() => Version(Plain(subject), version)));
        Post("/subjects/{subject}/versions", Register);
        Post("/subjects/{subject}", Find);
        Post("/compatibility/subjects/{subject}/versions/latest", Compare);
    }

    /// <summary>The base URL.</summary>
    public string Url => _server.Urls.Single();

    /// <summary>The requests received, such as <c>GET /subjects</c>.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    /// <summary>Intercepts requests. Returns false to let the registry handle the request.</summary>
    public Func<HttpContext, Task<bool>>? Instead { get; set; }

    public static async Task<TestRegistry> StartAsync()
    {
        var registry = new TestRegistry();
        await registry._server.StartAsync();
        return registry;
    }

    /// <summary>Creates a client with retries disabled.</summary>
    public SchemaRegistryClient Client() => new(new() { Url = Url, MaxRetries = 0 });

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    private void Post(string path, Func<string, JsonObject, IResult> answer) =>
        _server.MapPost(path, (string subject, bool? normalize, JsonObject schema) => Locked(() => answer(Plain(subject), Clean(schema, normalize))));

    // Routing leaves a slash in a subject escaped.
    private static string Plain(string subject) => Uri.UnescapeDataString(subject);

    private IResult Schema(int id) => id > 0 && id <= _schemas.Count ? Json(_schemas[id - 1].DeepClone()) : Error(404, 40403, $"Schema {id} not found");

    private IResult Locked(Func<IResult> answer)
    {
        lock (_gate)
            return answer();
    }

    private static IResult Json(JsonNode answer, int status = 200) =>
        Results.Text(answer.ToJsonString(), "application/vnd.schemaregistry.v1+json", statusCode: status);

    private static IResult Error(int status, int code, string message) => Json(new JsonObject { ["error_code"] = code, ["message"] = message }, status);

    private static JsonObject Clean(JsonObject body, bool? normalize)
    {
        var text = body["schema"]!.GetValue<string>();
        var schema = new JsonObject { ["schema"] = normalize == true ? JsonNode.Parse(text)!.ToJsonString() : text };
        if (body["schemaType"]?.GetValue<string>() is { } type and not "AVRO")
            schema["schemaType"] = type;
        if (body["references"] is JsonArray { Count: > 0 } references)
            schema["references"] = references.DeepClone();
        return schema;
    }

    private IResult Version(string subject, string version)
    {
        if (!_subjects.TryGetValue(subject, out var ids))
            return Error(404, 40401, $"Subject '{subject}' not found.");
        var number = version == "latest" ? ids.Count : int.Parse(version, System.Globalization.CultureInfo.InvariantCulture);
        return number < 1 || number > ids.Count ? Error(404, 40402, $"Version {version} not found.") : Json(Place(subject, ids, number));
    }

    private JsonObject Place(string subject, List<int> ids, int version)
    {
        var place = _schemas[ids[version - 1] - 1].DeepClone().AsObject();
        (place["subject"], place["version"], place["id"]) = (subject, version, ids[version - 1]);
        return place;
    }

    private IResult Register(string subject, JsonObject schema)
    {
        if (Problem(schema) is { } problem)
            return Error(422, 42201, $"Invalid schema: {problem}");
        var ids = _subjects.GetValueOrDefault(subject, []);
        var id = _schemas.FindIndex(known => JsonNode.DeepEquals(known, schema)) + 1;
        if (id == 0 || !ids.Contains(id))
        {
            if (ids.Count > 0 && !Reads(schema, _schemas[ids[^1] - 1]))
                return Error(409, 409, $"Schema being registered is incompatible with an earlier schema for subject \"{subject}\"");
            if (id == 0)
            {
                _schemas.Add(schema);
                id = _schemas.Count;
            }
            ids.Add(id);
            _subjects[subject] = ids;
        }
        return Json(new JsonObject { ["id"] = id });
    }

    private IResult Find(string subject, JsonObject schema)
    {
        if (!_subjects.TryGetValue(subject, out var ids))
            return Error(404, 40401, $"Subject '{subject}' not found.");
        var version = ids.FindIndex(id => JsonNode.DeepEquals(_schemas[id - 1], schema)) + 1;
        return version == 0 ? Error(404, 40403, "Schema not found") : Json(Place(subject, ids, version));
    }

    private IResult Compare(string subject, JsonObject schema)
    {
        if (!_subjects.TryGetValue(subject, out var ids))
            return Error(404, 40401, $"Subject '{subject}' not found.");
        var reads = Reads(schema, _schemas[ids[^1] - 1]);
        return Json(new JsonObject { ["is_compatible"] = reads, ["messages"] = reads ? [] : new JsonArray("the new schema does not read the old one") });
    }

    private static string? Problem(JsonObject schema)
    {
        try
        {
            if (schema["schemaType"] is null && schema["references"] is null)
                Avro.Schema.Parse(schema["schema"]!.GetValue<string>());
            return null;
        }
        catch (SchemaParseException e)
        {
            return e.Message;
        }
    }

    private static bool Reads(JsonObject reader, JsonObject writer) =>
        reader["schemaType"] is not null
        || reader["references"] is not null
        || Avro.Schema.Parse(reader["schema"]!.GetValue<string>()).CanRead(Avro.Schema.Parse(writer["schema"]!.GetValue<string>()));
}
