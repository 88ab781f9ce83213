using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;

namespace Barnabas.Tests.Support.Processes;

/// <summary>A Barnabas or Java distributed Connect worker process, controlled through its REST API. Killed on disposal.</summary>
public sealed class ConnectWorker : IAsyncDisposable
{
    private const string BasicAuthentication = "org.apache.kafka.connect.rest.basic.auth.extension.";
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly Process _process;
    private readonly HttpClient _http;
    private readonly string _log;

    private ConnectWorker(Process process, int port, string log)
    {
        _process = process;
        _log = log;
        Id = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");
        _http = new HttpClient { BaseAddress = new Uri($"http://{Id}"), Timeout = TimeSpan.FromSeconds(30) };
    }

    /// <summary>The worker id, as it appears in status responses.</summary>
    public string Id { get; }

    /// <summary>Starts a worker and waits until its REST API can list connectors.</summary>
    public static Task<ConnectWorker> StartAsync(Distribution distribution, string bootstrap, string folder, params string[] settings) =>
        StartAsync(distribution, bootstrap, folder, user: null, settings);

    /// <summary>Starts a worker whose REST API requires basic authentication as the given user.</summary>
    public static async Task<ConnectWorker> StartAsync(
        Distribution distribution,
        string bootstrap,
        string folder,
        (string Name, string Password)? user,
        IReadOnlyList<string> settings
    )
    {
        var port = FreePorts.Next();
        var properties = Path.Combine(folder, $"worker-{port}.properties");
        await File.WriteAllLinesAsync(
            properties,
            [
                $"bootstrap.servers={bootstrap}",
                "group.id=workers",
                "key.converter=org.apache.kafka.connect.storage.StringConverter",
                "value.converter=org.apache.kafka.connect.storage.StringConverter",
                "offset.storage.topic=connect-offsets",
                "config.storage.topic=connect-configs",
                "status.storage.topic=connect-status",
                "offset.storage.replication.factor=1",
                "config.storage.replication.factor=1",
                "status.storage.replication.factor=1",
                "offset.storage.partitions=1",
                "status.storage.partitions=1",
                "offset.flush.interval.ms=500",
                // By default, Apache Kafka's worker scans every class on its class path.
                .. distribution == Distribution.Barnabas ? [] : (string[])["plugin.discovery=service_load"],
                "session.timeout.ms=6000",
                "heartbeat.interval.ms=500",
                "scheduled.rebalance.max.delay.ms=3000",
                $"listeners=http://127.0.0.1:{port}",
                "rest.advertised.host.name=127.0.0.1",
                .. user is null ? [] : (string[])[$"rest.extension.classes={BasicAuthentication}BasicAuthSecurityRestExtension"],
                .. settings,
            ]
        );
        var log = Path.Combine(folder, $"worker-{port}.log");
        var start = new ProcessStartInfo("setsid")
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var argument in (string[])["sh", "-c", "exec \"$0\" \"$1\" >>\"$2\" 2>&1", distribution.Tool("connect-distributed"), properties, log])
            start.ArgumentList.Add(argument);
        start.Environment["LOG_DIR"] = folder;
        start.Environment["KAFKA_HEAP_OPTS"] = "-Xms64m -Xmx256m";
        if (user is { } known)
            start.Environment["KAFKA_OPTS"] = "-Djava.security.auth.login.config=" + WriteLogin(folder, known);
        var worker = new ConnectWorker(Process.Start(start)!, port, log);
        if (user is var (name, password))
            worker._http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{name}:{password}")));
        try
        {
            await worker.AwaitAsync("the worker responds", async () => await worker.TryGetAsync("/connectors") is not null);
            return worker;
        }
        catch
        {
            await worker.DisposeAsync();
            throw;
        }
    }

    /// <summary>Creates or replaces a connector, retrying on HTTP 409 and 500.</summary>
    public Task PutAsync(string name, params (string Key, string Value)[] configs)
    {
        var body = new JsonObject(configs.Select(config => KeyValuePair.Create(config.Key, (JsonNode?)config.Value))).ToJsonString();
        return AwaitAsync($"connector {name} is accepted", async () =>
        {
            using var content = new StringContent(body, Encoding.UTF8, "application/json");
            using var response = await _http.PutAsync($"/connectors/{name}/config", content);
            Assert.True(
                response.IsSuccessStatusCode || (int)response.StatusCode is 409 or 500,
                $"PUT {name}: {response.StatusCode} {await response.Content.ReadAsStringAsync()}"
            );
            return response.IsSuccessStatusCode;
        });
    }

    /// <summary>Sends an unauthenticated GET request and returns the status and body.</summary>
    public async Task<string> GetUnauthenticatedAsync(string path)
    {
        using var stranger = new HttpClient { BaseAddress = _http.BaseAddress };
        using var response = await stranger.GetAsync(path);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
    }

    /// <summary>Maps each running connector (<c>name</c>) and task (<c>name-task</c>) to its worker id.</summary>
    public async Task<Dictionary<string, string>> OwnersAsync()
    {
        var owners = new Dictionary<string, string>();
        foreach (var name in (await TryGetAsync("/connectors"))?.AsArray().Select(name => (string)name!) ?? [])
        {
            if (await TryGetAsync($"/connectors/{name}/status") is not { } status)
                continue;
            if ((string?)status["connector"]!["state"] == "RUNNING")
                owners[name] = (string)status["connector"]!["worker_id"]!;
            foreach (var task in status["tasks"]!.AsArray())
                if ((string?)task!["state"] == "RUNNING")
                    owners[$"{name}-{task["id"]}"] = (string)task["worker_id"]!;
        }

        return owners;
    }

    public async Task AwaitAsync(string what, Func<Task<bool>> condition)
    {
        var begin = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            Assert.False(_process.HasExited, $"worker {Id} exited:\n{LogTail()}");
            Assert.True(Stopwatch.GetElapsedTime(begin) < WaitTimeout, $"timed out after {WaitTimeout} waiting until {what}:\n{LogTail()}");
            await Task.Delay(PollInterval);
        }
    }

    /// <summary>Sends a GET request. Returns null if it fails.</summary>
    public async Task<JsonNode?> TryGetAsync(string path)
    {
        try
        {
            using var response = await _http.GetAsync(path);
            return response.IsSuccessStatusCode ? JsonNode.Parse(await response.Content.ReadAsStringAsync()) : null;
        }
        catch (Exception error) when (error is HttpRequestException or TaskCanceledException)
        {
            return null;
        }
    }

    /// <summary>kill -9 of the worker and its launcher.</summary>
    public Task KillAsync() => EndAsync("KILL");

    /// <summary>Shuts the worker down gracefully, and waits until it has exited.</summary>
    public Task StopAsync() => EndAsync("TERM");

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _process.Dispose();
        _http.Dispose();
    }

    private static string WriteLogin(string folder, (string Name, string Password) user)
    {
        var users = Path.Combine(folder, "users.properties");
        File.WriteAllText(users, $"{user.Name}={user.Password}\n");
        var login = Path.Combine(folder, "login.conf");
        File.WriteAllText(login, $"KafkaConnect {{\n  {BasicAuthentication}PropertyFileLoginModule required\n  file=\"{users}\";\n}};\n");
        return login;
    }

    // Omit the GET requests, which the test sends ten times per second.
    private string LogTail() =>
        File.Exists(_log)
            ? string.Join('\n', File.ReadLines(_log).Where(line => !line.Contains("\"GET /", StringComparison.Ordinal)).TakeLast(15))
            : "(no output)";

    private async Task EndAsync(string signal)
    {
        if (_process.HasExited)
            return;
        using var kill = Process.Start("kill", [$"-{signal}", "--", $"-{_process.Id}"]);
        await kill.WaitForExitAsync();
        await _process.WaitForExitAsync().WaitAsync(WaitTimeout);
    }

    /// <summary>Whether the committed offsets of each sink add up to at least a number of records.</summary>
    public async Task<bool> HasCommittedAsync(IEnumerable<string> sinks, int count)
    {
        foreach (var sink in sinks)
        {
            var offsets = (await TryGetAsync($"/connectors/{sink}/offsets"))?["offsets"]!.AsArray() ?? [];
            if (offsets.Sum(partition => (long?)partition!["offset"]?["kafka_offset"] ?? 0) < count)
                return false;
        }

        return true;
    }
}
