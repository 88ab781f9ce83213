using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Transport.Sockets;
using Barnabas.Web;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.WebConsole.Tests;

/// <summary>A Kafka Connect REST API with one failed connector. It repeats the configuration's values in every place where a worker might.</summary>
internal sealed class FakeConnect : IHttpHandler, IAsyncDisposable
{
    public const string Name = "payroll";
    public const string Marker = "MARKER";
    public const string Variable = "${file:/run/secrets:password}";

    private HttpServer _server = null!;

    public static IReadOnlyDictionary<string, string> Original { get; } =
        new Dictionary<string, string>
        {
            ["name"] = Name,
            ["connector.class"] = "DatabaseSource",
            ["batch.size"] = "100",
            ["connection.url"] = "jdbc:postgresql://db:5432/hr?user=app&password=MARKER-query&ssl=true",
            ["http.api.url"] = "https://app:MARKER/us@er-info@api.example/v1",
            ["connection.password"] = "MARKER-named",
            ["query.masked"] = "MARKER-typed",
            ["aws.secret.access.key"] = "MARKER-undefined",
            ["headers"] = "Accept: text/plain|X-Tenant: MARKER-header",
            ["producer.override.sasl.jaas.config"] = "a.PlainLoginModule required username=\"app\" password=\"MARKER-jaas\";",
            ["http.request.body"] = """{"client_secret": "MARKER-json", "page": 1}""",
            ["transforms"] = "hash",
            ["transforms.hash.type"] = "Hash",
            ["transforms.hash.salt"] = "MARKER-transform",
            ["connection.user"] = Variable,
        };

    public string ClusterId { get; set; } = "";

    public Dictionary<string, string> Config { get; set; } = new(Original);

    /// <summary>Whether requests that carry a configuration fail with a message that quotes it.</summary>
    public bool Rejects { get; set; }

    /// <summary>Whether the task is running and blocked instead of failed.</summary>
    public bool IsBlocked { get; set; }

    /// <summary>Whether paths are decoded and their slashes merged, as by a proxy.</summary>
    public bool DecodesSlashes { get; set; }

    /// <summary>The status of every request for <c>/connectors%2F</c>, or null to route it like other requests.</summary>
    public int? SlashProbeStatus { get; set; }

    public ConcurrentQueue<HttpRequest> Requests { get; } = [];

    public Uri Url => new($"http://console:MARKER-basic@localhost:{_server.EndPoints[0].Port}/");

    public static async Task<FakeConnect> StartAsync()
    {
        var connect = new FakeConnect();
        var listener = await new SocketTransport().ListenAsync("localhost", 0);
        connect._server = await HttpServer.StartAsync([listener], connect, new() { Name = "fake" }, TimeProvider.System, NullLogger.Instance);
        return connect;
    }

    public Task<HttpAnswer> AnswerAsync(HttpRequest request, CancellationToken stop)
    {
        Requests.Enqueue(request);
        var isAuthenticated = request.Header("Authorization") == "Basic " + Convert.ToBase64String("console:MARKER-basic"u8);
        var (status, body) = isAuthenticated ? Handle(request) : (401, new { message = "Unauthorized" });
        return Task.FromResult(
            new HttpAnswer
            {
                Status = status,
                ContentType = "application/json",
                Body = JsonSerializer.SerializeToUtf8Bytes(body),
            }
        );
    }

    public HttpAnswer Refuse(HttpException error) => new() { Status = error.Status, Body = Encoding.UTF8.GetBytes(error.Message) };

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private static string Resolve(string value) => value.Replace(Variable, "MARKER-resolved", StringComparison.Ordinal);

    private static string Quote(Dictionary<string, string> config) =>
        string.Join(
            '\n',
            config.SelectMany(pair => (string[])[$"Failed with {pair.Value}", $"Invalid value {Resolve(pair.Value)} for configuration {pair.Key}: no"])
        );

    private (int Status, object Body) Handle(HttpRequest request)
    {
        if (SlashProbeStatus is { } failure && request.Path == "/connectors%2F")
            return (failure, new { message = "Try again" });
        var sent = request.Body.IsEmpty || request.Path.EndsWith("offsets", StringComparison.Ordinal) ? null : JsonNode.Parse(request.Body.Span);
        var submitted = (sent?["config"] ?? sent)?.AsObject().ToDictionary(pair => pair.Key, pair => pair.Value?.ToString() ?? "");
        var path = (DecodesSlashes ? Uri.UnescapeDataString(request.Path) : request.Path).Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (submitted is not null && Rejects)
            return (400, new { error_code = 400, message = Quote(submitted) });
        if (submitted is not null && path is ["connectors", Name, "config"])
            Config = request.Method == "PATCH" ? submitted.UnionBy(Config, pair => pair.Key).ToDictionary() : submitted;
        var info = new
        {
            name = Name,
            config = submitted is not null && path is ["connectors"] ? submitted : Config,
            type = "source",
        };
        var task = new
        {
            id = 0,
            state = IsBlocked ? "RUNNING" : "FAILED",
            waits_for = IsBlocked ? "Cannot connect with " + Config["connection.password"] : null,
            records = new
            {
                read = 7,
                delivered = 4,
                filtered = 0,
                dead_lettered = 2,
                skipped = 1,
                buffered = 0,
                last_skip_reason = "Rejected " + Config.GetValueOrDefault("connection.password"),
            },
            worker_id = "w:1",
            trace = IsBlocked ? null : Quote(Config) + "\nBad header MARKER-header, login MARKER-jaas, MARKER-query",
        };
        var status = new
        {
            name = Name,
            connector = new { state = "RUNNING", worker_id = "w:1" },
            tasks = new[] { task },
        };
        var taskConfig = Config.ToDictionary(pair => pair.Key, pair => Resolve(pair.Value));
        taskConfig["derived"] = "copy of " + Config.GetValueOrDefault("connection.password");
        object? body = (request.Method, path) switch
        {
            (_, []) => new { kafka_cluster_id = ClusterId },
            (_, ["connector-plugins"]) => new[] { new { @class = "DatabaseSource", type = "source" } },
            (_, ["connector-plugins", "DatabaseSource", "config"]) => new[] { new { name = "query.masked", type = "PASSWORD" } },
            (_, ["connector-plugins", "Hash", "config"]) => new[] { new { name = "salt", type = "PASSWORD" } },
            (_, ["connector-plugins", "DatabaseSource", "config", "validate"]) => new
            {
                error_count = 1,
                configs = submitted!.Select(pair => new
                {
                    definition = new { name = pair.Key },
                    value = new
                    {
                        name = pair.Key,
                        value = Resolve(pair.Value),
                        errors = new[] { "Cannot use " + Resolve(pair.Value) },
                    },
                }),
            },
            ("GET", ["connectors"]) when request.Query.Length == 0 => new[] { Name },
            ("GET", ["connectors"]) when request.Query == "expand=status" => new { payroll = new { status } },
            ("GET", ["connectors"]) => new { payroll = new { info, status } },
            ("GET", ["connectors", Name, "config"]) => Config,
            (_, ["connectors"] or ["connectors", Name] or ["connectors", Name, "config"]) => info,
            (_, ["connectors", Name, "topics"]) => new { payroll = new { topics = (string[])["orders"] } },
            (_, ["connectors", Name, "tasks"]) => new[] { new { id = new { connector = Name, task = 0 }, config = taskConfig } },
            (_, ["connectors", Name, "tasks-config"]) => new Dictionary<string, object> { ["payroll-0"] = taskConfig },
            (_, ["connectors", Name, "tasks", ..]) => task,
            (_, ["connectors", Name, "offsets"]) => new
            {
                offsets = new[] { new { partition = new { url = Config["http.api.url"] }, offset = new { at = 1 } } },
            },
            (_, ["connectors", Name, ..]) => status,
            _ => null,
        };
        return body is null ? (404, new { error_code = 404, message = "Not found" }) : (200, body);
    }
}
