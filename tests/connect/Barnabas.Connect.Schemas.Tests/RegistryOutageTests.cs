using Barnabas.Client.Producer;
using Barnabas.Connect.Data;
using Barnabas.Connect.File;
using Barnabas.Connect.Schemas.Avro;
using Barnabas.Connect.Schemas.Tests.Support;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Testing;
using Microsoft.AspNetCore.Http;

namespace Barnabas.Connect.Schemas.Tests;

/// <summary>Runs connectors with <c>errors.tolerance=all</c> and no <c>errors.retry.timeout</c> while the registry fails.</summary>
public sealed class RegistryOutageTests() : ConverterTest("AvroConverter", SchemaRegistry.SchemaType.Avro)
{
    private const int ConnectionReset = 0;
    private const string Login = "app:s3cret-p4ss";

    private readonly string _file = Path.GetTempFileName();
    private bool _isWorkerConverter;
    private bool _usesOAuth;

    protected override void CleanUp() => System.IO.File.Delete(_file);

    [Theory]
    [InlineData(ConnectionReset)]
    [InlineData(404)]
    [InlineData(503)]
    public async Task A_sink_waits_for_the_registry_and_dead_letters_only_the_bad_record(int status)
    {
        await using var harness = await StartSinkAsync(status);
        await AwaitRetryAsync(harness);
        Registry.Instead = null;
        await AssertDeliveredAsync(harness);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rejected_credentials_fail_the_task_without_skipping_a_record_or_revealing_them(bool isWorkerConverter)
    {
        _isWorkerConverter = isWorkerConverter;
        await using var harness = await StartSinkAsync(401);
        var shown = (await harness.WaitForStateAsync(RunState.Failed)).Tasks[0].Trace + harness.Log;
        Assert.Contains("401", shown);
        Assert.DoesNotContain("s3cret", shown);
        Assert.DoesNotContain(Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(Login)), shown);
        Registry.Instead = null;
        await harness.RestartAsync();
        await AssertDeliveredAsync(harness);
    }

    [Theory]
    [InlineData(400)]
    [InlineData(401)]
    public async Task Rejected_OAuth_credentials_fail_the_task_without_skipping_a_record(int status)
    {
        _usesOAuth = true;
        await using var harness = await StartSinkAsync(status);
        var shown = (await harness.WaitForStateAsync(RunState.Failed)).Tasks[0].Trace + harness.Log;
        Assert.Contains($"/token: HTTP status {status}", shown);
        Assert.DoesNotContain("s3cret", shown);
        Registry.Instead = IssueTokenAsync;
        await harness.RestartAsync();
        await AssertDeliveredAsync(harness);
    }

    [Fact]
    public async Task A_sink_waits_for_a_token_endpoint_whose_proxy_has_no_backend()
    {
        _usesOAuth = true;
        await using var harness = await StartSinkAsync(404);
        await AwaitRetryAsync(harness);
        Registry.Instead = IssueTokenAsync;
        await AssertDeliveredAsync(harness);
    }

    [Fact]
    public async Task A_source_that_is_restarted_during_an_outage_drops_nothing()
    {
        await System.IO.File.WriteAllLinesAsync(_file, ["a", "b"]);
        await using var harness = await StartAsync(() => new FileStreamSourceConnector(), 503, "topic=t");
        await AwaitRetryAsync(harness);
        await harness.RestartAsync();
        await AwaitRetryAsync(harness);
        Registry.Instead = null;
        var records = await Task.WhenAll((await harness.ReadAsync("t", 2)).Select(record => ReadAsync(record.Value)));
        Assert.Equal(["a", "b"], records.Select(record => record.Value));
    }

    [Fact]
    public async Task An_incompatible_schema_fails_a_tolerant_source_instead_of_skipping_every_record()
    {
        await System.IO.File.WriteAllLinesAsync(_file, ["a"]);
        await using var harness = await StartAsync(() => new FileStreamSourceConnector(), 409, "topic=t");
        await harness.WaitUntilAsync("the task has failed", () => harness.Status?.Tasks.GetValueOrDefault(0)?.Trace?.Contains("subject t-value") == true);
        Assert.DoesNotContain("skipped", harness.Log);
    }

    private static async Task<bool> IssueTokenAsync(HttpContext context)
    {
        if (context.Request.Path != "/token")
            return false;
        await context.Response.WriteAsync("""{"access_token":"issued","expires_in":600}""");
        return true;
    }

    private static Task AwaitRetryAsync(ConnectorHarness harness) =>
        harness.WaitUntilAsync("the status shows the retry", () => harness.Status?.Tasks.GetValueOrDefault(0)?.Waiting?.Reason.Contains("is retried") == true);

    private async Task AssertDeliveredAsync(ConnectorHarness harness)
    {
        await harness.WaitUntilAsync("the good record is written", () => System.IO.File.ReadAllText(_file) == "good\n");
        Assert.Equal("bad"u8.ToArray(), Assert.Single(await harness.ReadDeadLettersAsync(1)).Value);
    }

    private async Task<ConnectorHarness> StartSinkAsync(int status)
    {
        var good = await WriteAsync(new SchemaAndValue(Schema.String, "good"));
        string[] settings = ["topics=t", "errors.deadletterqueue.topic.name=dlq", "errors.deadletterqueue.topic.replication.factor=1"];
        var harness = await StartAsync(() => new FileStreamSinkConnector(), status, settings);
        await harness.ProduceAsync(new[] { good, "bad"u8.ToArray() }.Select(value => new ProducerRecord<byte[]?, byte[]?>("t", null, value)));
        return harness;
    }

    private async Task<ConnectorHarness> StartAsync(Func<Connector> create, int status, params string[] settings)
    {
        Registry.Instead = async context =>
        {
            if (status == ConnectionReset)
                context.Abort();
            else
                await Results.Text($$"""{"message":"{{Login}} {{context.Request.Headers.Authorization}}"}""", statusCode: status).ExecuteAsync(context);
            return true;
        };
        string[] credentials = _usesOAuth
            ? [$"bearer.auth.issuer.endpoint.url={Registry.Url}/token", "bearer.auth.client.id=app", "bearer.auth.client.secret=s3cret-p4ss"]
            : [$"basic.auth.user.info={Login}"];
        string[] converter =
        [
            "value.converter=AvroConverter",
            $"value.converter.schema.registry.url={Registry.Url}",
            .. credentials.Select(setting => $"value.converter.{setting}"),
            "value.converter.max.retries=0",
        ];
        var options = new ConnectorHarnessOptions { Plugins = [() => new AvroConverter()], WorkerProperties = Settings(_isWorkerConverter ? converter : []) };
        var harness = await ConnectorHarness.StartAsync(create, options);
        await harness.CreateTopicAsync("t", 1);
        await harness.ConfigureAsync(Settings([$"file={_file}", "errors.tolerance=all", .. _isWorkerConverter ? [] : converter, .. settings]));
        return harness;
    }
}
