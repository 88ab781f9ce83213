using System.Net;
using Barnabas.Testing;
using Microsoft.AspNetCore.Http;

namespace Barnabas.SchemaRegistry.Tests;

public sealed class RegistryTokenTests : IAsyncLifetime
{
    private readonly ManualTimeProvider _time = new(DateTimeOffset.UtcNow);
    private TestRegistry _registry = null!;
    private SchemaRegistryClient _client = null!;
    private Func<string> _issue = () => "first";
    private string _accepted = "first";
    private int _tokenRequests;

    public async ValueTask InitializeAsync()
    {
        _registry = await TestRegistry.StartAsync();
        _registry.Instead = RespondAsync;
        var properties = new Dictionary<string, string>
        {
            ["schema.registry.url"] = _registry.Url,
            ["bearer.auth.issuer.endpoint.url"] = $"{_registry.Url}/token",
            ["bearer.auth.client.id"] = "a",
            ["bearer.auth.client.secret"] = "b",
        };
        _client = new(RegistryProperties.Parse(properties) with { Time = _time, MaxRetries = 0 });
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _registry.DisposeAsync();
    }

    [Fact]
    public async Task A_revoked_token_is_replaced_without_failing_the_request()
    {
        await _client.GetSubjectsAsync();
        _time.Advance(TimeSpan.FromSeconds(11));
        (_issue, _accepted) = (() => "second", "second");
        Assert.Empty(await _client.GetSubjectsAsync());
    }

    [Fact]
    public async Task A_registry_that_rejects_every_token_does_not_flood_the_provider()
    {
        _accepted = "none";
        for (var i = 0; i < 3; i++)
            Assert.Equal(HttpStatusCode.Unauthorized, (await FailAsync()).Status);
        Assert.Equal(1, _tokenRequests);
    }

    [Fact]
    public async Task A_token_is_trimmed_and_an_invalid_one_is_a_registry_failure()
    {
        _issue = () => @"hunter2\nx";
        Assert.DoesNotContain("hunter2", (await FailAsync()).ToString());
        _issue = () => @"first\n";
        Assert.Empty(await _client.GetSubjectsAsync());
    }

    [Fact]
    public async Task A_token_that_expires_during_a_failed_refresh_is_not_sent()
    {
        await _client.GetSubjectsAsync();
        _time.Advance(TimeSpan.FromSeconds(599));
        _issue = () =>
        {
            _time.Advance(TimeSpan.FromSeconds(2));
            return "";
        };
        Assert.True((await FailAsync()).IsRetriable);
    }

    private Task<SchemaRegistryException> FailAsync() => Assert.ThrowsAsync<SchemaRegistryException>(() => _client.GetSubjectsAsync());

    private async Task<bool> RespondAsync(HttpContext context)
    {
        if (context.Request.Path == "/token")
        {
            _tokenRequests++;
            await context.Response.WriteAsync($$"""{"access_token":"{{_issue()}}","expires_in":600}""");
            return true;
        }
        if (context.Request.Headers.Authorization == $"Bearer {_accepted}")
            return false;
        context.Response.StatusCode = StatusCodes.Status401Unauthorized;
        return true;
    }
}
