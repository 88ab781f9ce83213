using System.Net;
using Barnabas.Protocol.Acls;
using Barnabas.Testing;
using Barnabas.Web.Rest;
using Barnabas.WebConsole.Sessions;

namespace Barnabas.WebConsole.Tests;

public sealed class SessionTests
{
    [Fact]
    public async Task A_user_cannot_delete_the_login_of_their_own_session()
    {
        await using var console = await StartWithBobAsync();
        await console.AllowAsync("bob", AclOperation.All, ResourceType.Cluster, "kafka-cluster");
        var (status, text) = await console.SendAsync(await console.SignInAsync("bob"), "DELETE", "/api/access/users/bob");
        Assert.Equal(400, status);
        Assert.Contains("only administrator", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("DELETE", "/api/access/users/bob")]
    [InlineData("POST", "/api/access/users")]
    public async Task Changing_a_user_in_the_console_closes_their_sessions_and_streams(string method, string path)
    {
        await using var console = await StartWithBobAsync();
        var (admin, bob) = (await console.SignInAsync("admin"), await console.SignInAsync("bob"));
        using var events = await FollowAsync(console, bob);
        Assert.Equal(200, (await console.SendAsync(admin, method, path, new { name = "bob", password = "new" })).Status);
        Assert.Equal(401, (await console.SendAsync(bob, "GET", "/api/topics")).Status);
        Assert.Contains("Sign in again", await events.ReadToEndAsync(), StringComparison.Ordinal);
        Assert.Equal(200, (await console.SendAsync(admin, "GET", "/api/topics")).Status);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("new")]
    public async Task After_an_external_credential_change_a_session_loses_write_access_immediately_and_read_access_at_revalidation(string? password)
    {
        await using var console = await StartWithBobAsync();
        var (writer, reader) = (await console.SignInAsync("bob"), await console.SignInAsync("bob"));
        Assert.Equal(200, (await console.SendAsync(writer, "GET", "/api/topics/orders")).Status);
        await console.SetBobAsync(password, iterations: 4097);
        Assert.Equal(401, (await console.SendAsync(writer, "DELETE", "/api/topics/orders")).Status);
        console.Clock.Skip(TimeSpan.FromMinutes(1));
        Assert.Equal(401, (await console.SendAsync(reader, "GET", "/api/topics")).Status);
    }

    [Fact]
    public async Task A_stream_is_closed_without_another_request_when_its_user_is_deleted_elsewhere()
    {
        await using var console = await StartWithBobAsync();
        using var events = await FollowAsync(console, await console.SignInAsync("bob"));
        await console.SetBobAsync(null);

        // The broker closes the user's connections, and the console revalidates the session. Either can be first.
        Assert.Matches("Authentication failed|Sign in again", await events.ReadToEndAsync());
    }

    [Fact]
    public async Task Sessions_expire_when_idle_and_at_their_maximum_lifetime()
    {
        await using var console = await SecuredConsole.StartAsync();
        var (idle, active) = (await console.SignInAsync("alice"), await console.SignInAsync("alice"));
        for (var hours = 7; hours < SessionStore.MaxLifetime.TotalHours; hours += 7)
        {
            console.Clock.Skip(TimeSpan.FromHours(7));
            Assert.Equal(404, (await console.SendAsync(active, "GET", "/api/unknown")).Status);
            if (hours > SessionStore.IdleTimeout.TotalHours)
                Assert.Equal(401, (await console.SendAsync(idle, "GET", "/api/unknown")).Status);
        }
        console.Clock.Skip(TimeSpan.FromHours(4));
        Assert.Equal(401, (await console.SendAsync(active, "GET", "/api/unknown")).Status);
    }

    [Fact]
    public async Task Exceeding_the_per_user_session_limit_evicts_only_the_oldest_session_of_that_user()
    {
        await using var console = await SecuredConsole.StartAsync();
        var admin = await console.SignInAsync("admin");
        var cookies = new List<string>();
        for (var count = 0; count <= SessionStore.MaxSessionsPerUser; count++)
            cookies.Add(await console.SignInAsync("alice"));
        Assert.Equal(401, (await console.SendAsync(cookies[0], "GET", "/api/topics")).Status);
        Assert.Equal(200, (await console.SendAsync(cookies[1], "GET", "/api/topics")).Status);
        Assert.Equal(200, (await console.SendAsync(admin, "GET", "/api/topics")).Status);
    }

    [Fact]
    public async Task Sign_in_is_throttled_after_repeated_failures()
    {
        await using var console = await SecuredConsole.StartAsync();
        var guesses = await Task.WhenAll(
            Enumerable
                .Range(0, SignInThrottle.MaxPerUserAndAddress + 3)
                .Select(number => console.SendAsync(null, "POST", "/api/session", new { user = "admin", password = $"guess-{number}" }))
        );
        var counts = guesses.CountBy(guess => guess.Status).Select(one => (one.Key, one.Value)).Order();
        Assert.Equal([(401, SignInThrottle.MaxPerUserAndAddress), (429, 3)], counts);
        await console.SignInAsync("alice");
        console.Clock.Skip(SignInThrottle.Window);
        await console.SignInAsync("admin");
    }

    [Fact]
    public void The_throttle_limits_attempts_per_address_and_in_total()
    {
        var throttle = new SignInThrottle(new ManualTimeProvider(DateTimeOffset.UnixEpoch));
        Assert.Equal(SignInThrottle.MaxPerAddress, Enumerable.Range(0, 500).Count(user => throttle.TryBegin(IPAddress.Loopback, $"{user}") is not null));
        Assert.Equal(
            SignInThrottle.MaxTotal - SignInThrottle.MaxPerAddress,
            Enumerable.Range(1, 5_000).Count(address => throttle.TryBegin(new IPAddress(address), "admin") is not null)
        );
    }

    [Fact]
    public async Task Sign_in_rejects_malformed_credentials_and_does_not_resolve_variables()
    {
        await using var console = await SecuredConsole.StartAsync();
        var file = Path.Combine(console.Folder, "secrets.properties");
        await File.WriteAllTextAsync(file, "password=admin-pw");
        (object Body, int Status)[] attempts =
        [
            (new { }, 400),
            (new { user = "", password = "" }, 400),
            (new { user = "admin" }, 400),
            (new { user = "admin\0admin", password = "admin-pw" }, 401),
            (new { user = "admin", password = "a\nb" }, 401),
            (new { user = "admin", password = "x\" password=\"admin-pw" }, 401),
            (new { user = "admin", password = $"${{file:{file}:password}}" }, 401),
            (new { user = "${user.name}", password = "${a\\" }, 401),
        ];
        foreach (var (body, status) in attempts)
            Assert.Equal((body, status), (body, (await console.SendAsync(null, "POST", "/api/session", body)).Status));
    }

    [Theory]
    [InlineData("X-Forwarded-Proto", "https", true)]
    [InlineData("Forwarded", "for=192.0.2.1;proto=https", true)]
    [InlineData("X-Forwarded-Proto", "http", false)]
    public async Task The_cookie_is_Secure_behind_a_TLS_proxy(string header, string value, bool isSecure)
    {
        await using var console = await SecuredConsole.StartAsync();
        using var response = await console.OpenAsync(null, "POST", "/api/session", new { user = "alice", password = "alice-pw" }, (header, value));
        var cookie = response.Headers.GetValues("Set-Cookie").Single();
        Assert.EndsWith("; HttpOnly; SameSite=Strict" + (isSecure ? "; Secure" : ""), cookie, StringComparison.Ordinal);
    }

    // Returns after the first record, when the stream's connections are authenticated and would survive the user's deletion.
    private static async Task<StreamReader> FollowAsync(SecuredConsole console, string cookie)
    {
        var response = await console.OpenAsync(cookie, "GET", "/api/topics/orders/records?from=live");
        var events = new StreamReader(await response.Content.ReadAsStreamAsync());
        Assert.StartsWith("data:", await events.ReadLineAsync(), StringComparison.Ordinal);
        await console.ProduceAsync("key", "first");
        await Wait.UntilAsync(async () => (await events.ReadLineAsync())!.Contains("first", StringComparison.Ordinal));
        return events;
    }

    private static async Task<SecuredConsole> StartWithBobAsync()
    {
        var console = await SecuredConsole.StartAsync();
        await console.SetBobAsync("bob-pw");
        await console.AllowAsync("bob", AclOperation.All, ResourceType.Topic, "orders");
        return console;
    }
}
