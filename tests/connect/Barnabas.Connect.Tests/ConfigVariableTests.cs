using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Configuration.Providers;
using Barnabas.Connect.Secrets;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>Variables in task configurations and source partitions: storage, rotation, and data written by earlier releases.</summary>
public sealed class ConfigVariableTests : IDisposable
{
    private const string Old = "first-secret-1";
    private const string New = "second-secret-2";
    private const string StringConverter = "org.apache.kafka.connect.storage.StringConverter";

    private readonly SecretsFile _secrets = new();

    public void Dispose() => _secrets.Dispose();

    [Theory]
    [InlineData(true, "/connectors/c/tasks/0/restart")]
    [InlineData(true, "/connectors/c/restart")]
    [InlineData(false, "/connectors/c/restart?includeTasks=true")]
    public async Task Restart_applies_a_rotated_secret_to_the_task_including_derived_settings(bool isDistributed, string restart)
    {
        var started = new ConcurrentQueue<string>();
        Sdk.ConnectorContext? context = null;
        var generation = 0;
        using var script = new Script
        {
            OnStart = given => context = given,
            TaskConfig = configs => new Dictionary<string, string>
            {
                ["script"] = configs["script"],
                ["copy"] = configs["account"],
                ["url"] = $"db://u:{configs["account"]}@host",
                ["generation"] = $"g{generation}",
            },
            OnTaskStart = configs => started.Enqueue($"{configs["copy"]} {configs["url"]}"),
        };
        await using var worker = await TestWorker.StartAsync(isDistributed, _secrets.Provider);
        var variable = _secrets.Set("key", Old);
        await worker.CreateAsync("c", ("connector.class", "ScriptedSource"), ("script", script.Name), ("account", variable));
        await worker.AwaitStateAsync("c", "RUNNING");
        Assert.Equal($"{Old} db://u:{Old}@host", started.Last());

        _secrets.Set("key", New);
        await worker.SendAsync(HttpMethod.Post, restart);
        await TestWorker.AwaitAsync("the task has the new secret", () => Task.FromResult(started.Last() == $"{New} db://u:{New}@host"));

        // After a task restart, the connector generates task configurations from the old value.
        generation++;
        context!.RequestTaskReconfiguration();
        await TestWorker.AwaitAsync("the tasks are reconfigured", async () => (string?)(await TaskConfigAsync(worker, "c"))?["generation"] == "g1");
        Assert.Equal($"db://u:{variable}@host", (string?)(await TaskConfigAsync(worker, "c"))!["url"]);
        if (isDistributed)
            Assert.DoesNotContain("-secret-", await worker.DumpAsync("connect-configs"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Names_that_look_like_variables_reach_the_task_literally(bool isDistributed)
    {
        var own = _secrets.Set("key", Old);
        var other = own.Replace(":key}", ":other}", StringComparison.Ordinal);
        string[] names = [own, other, $"a,{own},{Old}", "${:}" + own[1..], "${x" + own, "$" + own, "${" + Old, "${topic}", "${:}"];
        var started = new TaskCompletionSource<IReadOnlyDictionary<string, string>>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var script = new Script
        {
            TaskConfig = configs => configs.Concat(names.Select((name, i) => KeyValuePair.Create($"table{i}", name))).ToDictionary(),
            OnTaskStart = configs => started.TrySetResult(configs),
        };
        await using var worker = await TestWorker.StartAsync(isDistributed, _secrets.Provider);

        await worker.CreateAsync("c", ("connector.class", "ScriptedSource"), ("script", script.Name), ("account", own));

        await worker.AwaitStateAsync("c", "RUNNING");
        var task = await started.Task;
        Assert.Equal(names, names.Select((_, i) => task[$"table{i}"]));
        Assert.Equal(Old, task["account"]);
        Assert.DoesNotContain(Old, $"{await TaskConfigAsync(worker, "c")}", StringComparison.Ordinal);
    }

    [Fact]
    public void An_unescaped_task_variable_is_resolved_only_if_the_connector_has_it() =>
        Assert.Equal("value,${env:B}", new TaskVariables(["x${env:A}"]).Resolve("${env:A},${env:B}", _ => "value"));

    [Fact]
    public async Task Upgrade_rewrites_clear_text_task_configs_and_removes_unused_ones()
    {
        await using var worker = await TestWorker.StartAsync(properties: _secrets.Provider);
        var variable = _secrets.Set("key", New);
        await worker.RestartAsync(async () =>
        {
            foreach (var name in (string[])["running", "paused", "failed", "stopped", "deleted"])
            {
                var config = new JsonObject
                {
                    ["name"] = name,
                    ["connector.class"] = "FileStreamSink",
                    ["topics"] = "in",
                };
                (config["a.password"], config["b"]) = (variable, variable);
                if (name == "failed")
                    config["connector.class"] = "Missing";
                await Write($"connector-{name}", new JsonObject { ["properties"] = config.DeepClone() });
                (config["a.password"], config["b"], config["derived"]) = (Old, New, $"x://{New}");
                await Write($"task-{name}-0", new JsonObject { ["properties"] = config.DeepClone() });
                await Write($"task-{name}-1", new JsonObject { ["properties"] = config.DeepClone() });
                await Write($"commit-{name}", new JsonObject { ["tasks"] = name == "stopped" ? 0 : 1 });
            }

            await Write("target-state-paused", new JsonObject { ["state"] = "PAUSED" });
            await Write("target-state-stopped", new JsonObject { ["state"] = "PAUSED", ["state.v2"] = "STOPPED" });
            await Write("connector-deleted", null);
        });

        foreach (var name in (string[])["running", "paused", "failed"])
            Assert.DoesNotContain("-secret-", $"{await TaskConfigAsync(worker, name)}", StringComparison.Ordinal);
        var compacted = "";
        await TestWorker.AwaitAsync(
            () => $"compaction would leave no secret: {compacted}",
            async () => !(compacted = await worker.DumpAsync("connect-configs", isCompacted: true)).Contains("-secret-", StringComparison.Ordinal)
        );
        Assert.Equal($"x://{variable}", (string?)(await TaskConfigAsync(worker, "paused"))!["derived"]);
        await worker.AwaitStateAsync("running", "RUNNING");

        Task Write(string key, JsonObject? value) => worker.WriteAsync("connect-configs", value?.ToJsonString(), key);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_source_offset_is_kept_when_the_file_setting_switches_between_a_literal_and_a_config_variable(bool isExactlyOnce)
    {
        var properties = new Dictionary<string, string>(_secrets.Provider) { ["exactly.once.source.support"] = "enabled" };
        await using var worker = await TestWorker.StartAsync(isDistributed: isExactlyOnce, properties);
        var file = Path.Combine(worker.Folder, Old);
        var variable = _secrets.Set("path", file);

        // The literal is stored as earlier releases stored the variable.
        await ReadLineAsync(file, "1");
        await ReadLineAsync(variable, "2");
        Assert.Equal(variable, (string?)(await OffsetsAsync()).Single()!["partition"]!["filename"]);
        await TestWorker.AwaitAsync("the plain key has a tombstone", async () =>
        {
            var stored = isExactlyOnce
                ? await worker.DumpAsync("connect-offsets", isCompacted: true)
                : await System.IO.File.ReadAllTextAsync(Path.Combine(worker.Folder, "offsets"), TestContext.Current.CancellationToken);
            return !stored.Contains(Old, StringComparison.Ordinal);
        });
        Assert.Equal(["1", "2"], await worker.ReadAsync("out", 2));

        // The remaining steps do not depend on how offsets are committed.
        if (isExactlyOnce)
            return;
        await ReadLineAsync(file, "3");
        Assert.Equal(["1", "2", "3"], await worker.ReadAsync("out", 3));

        await ReadLineAsync(variable, "4");
        var offsets = new JsonArray(
            new JsonObject
            {
                ["partition"] = new JsonObject { ["filename"] = variable },
                ["offset"] = new JsonObject { ["position"] = 2 },
            }
        );
        var altered = await worker.SendAsync(HttpMethod.Patch, "/connectors/c/offsets", new JsonObject { ["offsets"] = offsets }.ToJsonString());
        Assert.Equal(HttpStatusCode.OK, altered.Status);
        Assert.Equal(2, (int)(await OffsetsAsync()).Single()!["offset"]!["position"]!);
        Assert.Equal(HttpStatusCode.OK, (await worker.SendAsync(HttpMethod.Delete, "/connectors/c/offsets")).Status);
        Assert.Empty(await OffsetsAsync());

        async Task<JsonArray> OffsetsAsync() => (await worker.GetAsync("/connectors/c/offsets")).Body!["offsets"]!.AsArray();

        async Task ReadLineAsync(string setting, string line)
        {
            var config = new JsonObject
            {
                ["connector.class"] = "FileStreamSource",
                ["file"] = setting,
                ["topic"] = "out",
            };
            config["value.converter"] = StringConverter;
            await System.IO.File.AppendAllTextAsync(file, line + "\n", TestContext.Current.CancellationToken);
            await worker.SendAsync(HttpMethod.Put, "/connectors/c/config", config.ToJsonString());
            await worker.SendAsync(HttpMethod.Put, "/connectors/c/resume");
            await TestWorker.AwaitAsync($"line {line} is committed", async () =>
                (await OffsetsAsync()).Any(offset => (long)offset!["offset"]!["position"]! == new FileInfo(file).Length)
            );
            await worker.SendAsync(HttpMethod.Put, "/connectors/c/stop");
            await worker.AwaitStateAsync("c", "STOPPED");
        }
    }

    [Theory]
    [InlineData("tasks.max", "1", "1")]
    [InlineData("connection.user", "inventory", "inventory.orders")]
    [InlineData("connection.password", "shop", "public.shopping")]
    [InlineData("connection.password", "shop", "shop.items")]
    [InlineData("connection.password", "inventory", "inventory.items")]
    [InlineData("connection.password", "inventory", "inventory")]
    [InlineData("connection.password", "inventory_2024", "a.b,inventory_2024.items")]
    [InlineData("topic.prefix", "inventory", "inventory.items")]
    public void Restore_does_not_replace_text_that_matches_a_secret_by_coincidence(string setting, string value, string other)
    {
        var variable = _secrets.Set("key", value);
        var secrets = new ConnectorSecrets(new Dictionary<string, string> { [setting] = variable }, ConfigVariables.Of(_secrets.Provider), null);

        var restored = secrets.Restore(new Dictionary<string, string> { [setting] = value, ["other"] = other });

        Assert.Equal(new Dictionary<string, string> { [setting] = variable, ["other"] = other }, restored);
        Assert.Equal(restored, secrets.Display(restored));
        Assert.False(secrets.IsDerivedFromVariable(other));
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("b2b-shop")]
    public void Restore_replaces_a_password_with_its_variable_in_credentials_but_not_in_names_that_equal_the_password(string password)
    {
        var variable = _secrets.Set("key", password);
        var config = new Dictionary<string, string> { ["password"] = variable, ["schema"] = password };
        var secrets = new ConnectorSecrets(config, ConfigVariables.Of(_secrets.Provider), null);

        Assert.Equal(TaskConfig(variable), secrets.Restore(TaskConfig(password)));

        Dictionary<string, string> TaskConfig(string secret) =>
            new()
            {
                ["url"] = $"db://{password}:{secret}@host/{password}?password={secret}",
                ["db.password"] = secret,
                ["tables"] = $"{password}.items",
            };
    }

    [Theory]
    [InlineData("dTpzZWNyZXQ=")]
    [InlineData("YTpiQGNk")]
    public void Mask_covers_basic_credentials(string encoded)
    {
        var config = new Dictionary<string, string>
        {
            ["connection.user"] = "u",
            ["connection.password"] = "secret",
            ["url"] = "http://a:b%40cd@host/",
        };

        Assert.Equal("Basic [hidden]", ConnectorSecrets.Unresolved(config, null).Mask.Apply($"Basic {encoded}"));
    }

    [Theory]
    [InlineData("https://hooks.example/services/T0KEN12345?a=b", "https://hooks.example/services/T0KEN12345 failed", "T0KEN12345")]
    [InlineData("p@ss w0rd/!", "GET /?key=p%40ss%20w0rd%2F%21", "w0rd")]
    [InlineData("first-one,second-one", "Invalid value [first-one, second-one]", "-one")]
    [InlineData("Secret.Example", "no such host secret.example", "secret.example")]
    public void Mask_covers_parts_and_encodings_of_a_value(string value, string message, string secret)
    {
        var secrets = new ConnectorSecrets(
            new Dictionary<string, string> { ["any"] = _secrets.Set("key", value) },
            ConfigVariables.Of(_secrets.Provider),
            null
        );

        Assert.DoesNotContain(secret, secrets.Mask.Apply(message), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connector_cannot_declare_providers()
    {
        IReadOnlyDictionary<string, string>? given = null;
        using var script = new Script { OnTaskStart = configs => given = configs };
        await using var worker = await TestWorker.StartAsync(isDistributed: false, _secrets.Provider);
        var config = new JsonObject
        {
            ["connector.class"] = "ScriptedSource",
            ["script"] = script.Name,
            ["consumer.override.config.providers"] = "own",
        };

        var (status, error) = await worker.SendAsync(HttpMethod.Put, "/connectors/c/config", config.ToJsonString());
        await worker.CreateAsync("d", ("connector.class", "ScriptedSource"), ("script", script.Name), ("source.config.providers", "own"));
        await worker.AwaitStateAsync("d", "RUNNING");

        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains("may not declare config providers", (string?)error!["message"], StringComparison.Ordinal);
        Assert.DoesNotContain("source.config.providers", given!.Keys);
        Assert.Contains("Ignored source.config.providers of connector d", worker.Log, StringComparison.Ordinal);
    }

    private static async Task<JsonNode?> TaskConfigAsync(TestWorker worker, string name) =>
        (await worker.GetAsync($"/connectors/{name}/tasks")).Body!.AsArray().FirstOrDefault()?["config"];
}
