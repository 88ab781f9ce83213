using System.Net;
using Barnabas.SchemaRegistry.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace Barnabas.SchemaRegistry.Tests;

public sealed class SchemaRegistryClientTests
{
    private static readonly SchemaDefinition Text = new("\"string\"", SchemaType.Avro);
    private static readonly SchemaDefinition Number = new("\"long\"", SchemaType.Avro);

    [Fact]
    public async Task Schemas_are_registered_found_and_compared()
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = registry.Client();
        Assert.Equal(1, await client.RegisterAsync("shop/orders", Text));
        Assert.Equal(2, await client.RegisterAsync("other", Number));
        Assert.Equal(["shop/orders", "other"], await client.GetSubjectsAsync());
        Assert.Equal(Text.Text, (await client.GetSchemaAsync(1)).Text);
        Assert.Equal(("shop/orders", 1, 1), Place(await client.GetLatestAsync("shop/orders")));
        Assert.Equal(("shop/orders", 1, 1), Place(await client.GetVersionAsync("shop/orders", 1)));
        Assert.Equal(("other", 1, 2), Place(await client.FindAsync("other", Number)));
        Assert.True((await client.TestCompatibilityAsync("other", Number)).IsCompatible);
        var compared = await client.TestCompatibilityAsync("other", Text);
        Assert.False(compared.IsCompatible);
        Assert.Equal(["the new schema does not read the old one"], compared.Messages);
    }

    [Fact]
    public async Task Normalization_ignores_formatting_differences()
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = registry.Client();
        Assert.Equal(1, await client.RegisterAsync("orders", new("""{ "type" : "string" }""", SchemaType.Avro), normalize: true));
        Assert.Equal(1, await client.RegisterAsync("orders", new("""{"type":"string"}""", SchemaType.Avro), normalize: true));
        Assert.Equal(2, await client.RegisterAsync("orders", new("""{"type": "string"}""", SchemaType.Avro)));
    }

    [Fact]
    public async Task Immutable_results_are_cached_and_failures_are_not()
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = registry.Client();
        await Assert.ThrowsAsync<SchemaRegistryException>(() => client.GetSchemaAsync(1));
        var ids = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => client.RegisterAsync("orders", Text)));
        Assert.All(ids, id => Assert.Equal(1, id));
        await client.GetSchemaAsync(1);
        await client.GetSchemaAsync(1);
        Assert.Equal(["GET /schemas/ids/1", "POST /subjects/orders/versions", "GET /schemas/ids/1"], registry.Requests);
    }

    [Fact]
    public async Task Cache_size_is_limited_by_MaxCachedSchemas()
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = new SchemaRegistryClient(new() { Url = registry.Url, MaxCachedSchemas = 1 });
        await client.RegisterAsync("orders", Text);
        await client.RegisterAsync("other", Text);
        await client.RegisterAsync("other", Text);
        await client.RegisterAsync("orders", Text);
        Assert.Equal(3, registry.Requests.Count);
    }

    [Fact]
    public async Task Client_fails_over_to_the_next_URL()
    {
        await using var gone = await TestRegistry.StartAsync();
        await using var busy = await TestRegistry.StartAsync();
        await using var registry = await TestRegistry.StartAsync();
        var nowhere = gone.Url;
        await gone.DisposeAsync();
        busy.Instead = context => RespondAsync(context, 503, "");
        using var client = new SchemaRegistryClient(new() { Url = $"{nowhere}, {busy.Url}/,{registry.Url}", MaxRetries = 0 });
        Assert.Empty(await client.GetSubjectsAsync());
        Assert.Empty(await client.GetSubjectsAsync());
        Assert.Equal((1, 2), (busy.Requests.Count, registry.Requests.Count));

        registry.Instead = context => RespondAsync(context, 500, """{"error_code":50002,"message":"Operation timed out."}""");
        var failed = await Assert.ThrowsAsync<SchemaRegistryException>(() => client.GetSubjectsAsync());
        Assert.Equal(
            $"Cannot list the subjects: {registry.Url} returned 500 Internal Server Error: Operation timed out; "
                + $"{nowhere} cannot be reached (Connection refused); {busy.Url} returned 503 Service Unavailable.",
            failed.Message
        );
        Assert.True(failed.IsRetriable);
    }

    [Fact]
    public async Task Retries_succeed_after_the_registry_recovers()
    {
        await using var registry = await TestRegistry.StartAsync();
        registry.Instead = context => registry.Requests.Count > 2 ? Task.FromResult(false) : RespondAsync(context, 503, "");
        using var client = new SchemaRegistryClient(new() { Url = registry.Url });
        Assert.Empty(await client.GetSubjectsAsync());
        Assert.Equal(3, registry.Requests.Count);
    }

    [Fact]
    public async Task Unresponsive_registry_times_out()
    {
        await using var registry = await TestRegistry.StartAsync();
        registry.Instead = async context =>
        {
            await Task.Delay(Timeout.Infinite, context.RequestAborted).ContinueWith(_ => { }, TaskScheduler.Default);
            return true;
        };
        using var client = new SchemaRegistryClient(
            new()
            {
                Url = registry.Url,
                MaxRetries = 0,
                RequestTimeout = TimeSpan.FromMilliseconds(50),
            }
        );
        var failed = await Assert.ThrowsAsync<SchemaRegistryException>(() => client.GetSubjectsAsync());
        Assert.Equal($"Cannot list the subjects: {registry.Url} did not respond within 0.05 s.", failed.Message);
        using var cancelled = new CancellationTokenSource(TimeSpan.FromMilliseconds(20));
        using var patient = registry.Client();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => patient.GetSubjectsAsync(cancelled.Token));
    }

    [Fact]
    public async Task Requests_carry_the_configured_credentials()
    {
        await using var registry = await TestRegistry.StartAsync();
        var seen = new List<string?>();
        registry.Instead = context =>
        {
            seen.Add(context.Request.Headers.Authorization);
            return Task.FromResult(false);
        };
        var options = new SchemaRegistryOptions { Url = registry.Url };
        await AskAsync(options);
        await AskAsync(options with { Credentials = RegistryCredentials.Basic("user", "secret") });
        await AskAsync(options with { Url = registry.Url.Replace("://", "://user:s%65cret@", StringComparison.Ordinal) });
        await AskAsync(options with { Credentials = RegistryCredentials.Bearer("token") });
        await AskAsync(options with { Credentials = RegistryCredentials.Bearer(_ => ValueTask.FromResult("fresh")) });
        Assert.Equal([null, "Basic dXNlcjpzZWNyZXQ=", "Basic dXNlcjpzZWNyZXQ=", "Bearer token", "Bearer fresh"], seen);

        static async Task AskAsync(SchemaRegistryOptions options)
        {
            using var client = new SchemaRegistryClient(options);
            await client.GetSubjectsAsync();
        }
    }

    [Theory]
    [InlineData(200, "<html>Welcome</html>", "returned an invalid schema registry response: <html>Welcome</html>")]
    [InlineData(200, "null", "returned an invalid schema registry response: null")]
    [InlineData(404, "<html>Nothing</html>", "returned 404 Not Found.")]
    [InlineData(401, """{"error_code":401,"message":"Unauthorized"}""", "returned 401 Unauthorized: Unauthorized.")]
    public async Task Unexpected_response_is_quoted_in_the_error(int status, string body, string said)
    {
        await using var registry = await TestRegistry.StartAsync();
        registry.Instead = context => RespondAsync(context, status, body);
        using var client = registry.Client();
        var failed = await Assert.ThrowsAsync<SchemaRegistryException>(() => client.GetSubjectsAsync());
        Assert.Equal($"Cannot list the subjects: {registry.Url} {said}", failed.Message);
        Assert.Equal((HttpStatusCode)status, failed.Status);
    }

    [Fact]
    public async Task Oversized_response_is_rejected()
    {
        await using var registry = await TestRegistry.StartAsync();
        registry.Instead = context => RespondAsync(context, 200, new string(' ', 17 << 20));
        using var client = registry.Client();
        var failed = await Assert.ThrowsAsync<SchemaRegistryException>(() => client.GetSubjectsAsync());
        Assert.Equal($"Cannot list the subjects: {registry.Url} returned more than 16 MiB.", failed.Message);
    }

    [Theory]
    [InlineData("localhost:8081")]
    [InlineData(" , ")]
    public void Constructor_rejects_an_invalid_URL(string url) => Assert.Throws<ArgumentException>(() => new SchemaRegistryClient(new() { Url = url }));

    private static (string Subject, int Version, int Id) Place(RegisteredSchema schema) => (schema.Subject, schema.Version, schema.Id);

    private static async Task<bool> RespondAsync(HttpContext context, int status, string body)
    {
        context.Response.StatusCode = status;
        await context.Response.WriteAsync(body);
        return true;
    }
}
