using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Broker.Security.OAuth;
using Barnabas.Testing;
using Barnabas.Tests.Support;
using Barnabas.Transport.Sasl;
using Barnabas.Transport.Sasl.OAuth;
using Barnabas.Transport.Tests.Server;

namespace Barnabas.Transport.Tests.Sasl;

/// <summary>Fetches keys and tokens over HTTP from a mock provider.</summary>
public sealed class OAuthHttpTests : IDisposable
{
    private readonly ManualTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly RSA _key = TestCertificates.SharedKey();
    private readonly HttpListener _listener = new();
    private readonly Uri _address;
    private readonly List<string> _asked = [];
    private readonly RecordingLogger _log = new();
    private Func<(int Status, string Body)> _answer;
    private Task _gate = Task.CompletedTask;

    public OAuthHttpTests()
    {
        _address = new Uri($"http://localhost:{FreePorts.Next()}/");
        _answer = () => (200, Keys("one"));
        _listener.Prefixes.Add(_address.ToString());
        _listener.Start();
        _ = ServeAsync();
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _listener.Close();
        _key.Dispose();
    }

    [Fact]
    public async Task Keys_are_refreshed_in_the_background_and_a_hanging_provider_delays_no_login()
    {
        using var validator = Validator();
        Assert.Equal("alice", (await validator.ValidateAsync(Token("one"), default)).Principal);
        await validator.ValidateAsync(Token("one"), default);
        Assert.Single(_asked);

        var release = new TaskCompletionSource();
        _gate = release.Task;
        _answer = () => (200, Keys("two"));
        await AdvanceUntilRequestAsync(2, TimeSpan.FromMinutes(61));
        Assert.Equal("alice", (await validator.ValidateAsync(Token("one"), default)).Principal);
        _time.Advance(TimeSpan.FromSeconds(1));
        await Assert.ThrowsAsync<SaslException>(async () => await validator.ValidateAsync(Token("two"), default));
        Assert.Equal(2, _asked.Count);

        release.SetResult();
        await UntilAcceptedAsync(validator, "two");
        await Assert.ThrowsAsync<SaslException>(async () => await validator.ValidateAsync(Token("one"), default));
    }

    [Fact]
    public async Task Addresses_in_a_token_header_are_not_fetched()
    {
        using var validator = Validator();
        await validator.ValidateAsync(Token("one"), default);
        var header = $"other\",\"jku\":\"{_address}jku\",\"x5u\":\"{_address}x5u";
        await Assert.ThrowsAsync<SaslException>(async () => await validator.ValidateAsync(Token(header), default));
        Assert.Single(_asked);
    }

    [Fact]
    public async Task Credentials_in_an_address_appear_in_no_message()
    {
        _answer = () => (401, "");
        var address = new UriBuilder(_address)
        {
            UserName = "user",
            Password = "top-secret",
            Query = "key=top-secret",
        }.Uri;
        using var validator = new JwksValidator(address, new JwtRules(), TimeSpan.FromHours(1), TimeSpan.FromHours(1), TimeSpan.FromHours(1), _time, _log);
        using var endpoint = Endpoint(
            new()
            {
                Address = address,
                ClientId = "client",
                ClientSecret = "secret",
            }
        );
        var keys = await Assert.ThrowsAsync<SaslException>(async () => await validator.ValidateAsync(Token("one"), default));
        var token = await Assert.ThrowsAsync<SaslException>(async () => await endpoint.GetAsync(Cancellation));
        Assert.DoesNotContain("top-secret", $"{keys}{token}{Assert.Single(_log.Warnings)}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unknown_key_triggers_a_refresh_at_most_every_ten_seconds()
    {
        using var validator = Validator();
        await validator.ValidateAsync(Token("one"), default);
        for (var i = 0; i < 5; i++)
            await Assert.ThrowsAsync<SaslException>(async () => await validator.ValidateAsync(Token("two"), default));
        Assert.Single(_asked);
        _answer = () => (200, Keys("two"));
        _time.Advance(TimeSpan.FromSeconds(11));
        await validator.ValidateAsync(Token("two"), default);
        Assert.Equal(2, _asked.Count);
    }

    [Fact]
    public async Task Failed_download_is_retried_by_the_timer_and_known_keys_stay_valid()
    {
        _answer = () => (500, "");
        using var validator = Validator();
        for (var i = 0; i < 5; i++)
            await Assert.ThrowsAsync<SaslException>(async () => await validator.ValidateAsync(Token("one"), default));
        Assert.Single(_asked);
        _answer = () => (200, Keys("one"));
        _time.Advance(TimeSpan.FromMilliseconds(101));
        await UntilAcceptedAsync(validator, "one");
        Assert.Equal(2, _asked.Count);

        _answer = () => (500, "");
        await AdvanceUntilRequestAsync(4, TimeSpan.FromMinutes(61));
        Assert.Equal("alice", (await validator.ValidateAsync(Token("one"), default)).Principal);
    }

    [Theory]
    [InlineData(200, "[]")]
    [InlineData(200, "{\"keys\":[1]}")]
    [InlineData(200, "{\"keys\":[{\"kty\":\"RSA\",\"n\":\"!\",\"e\":\"AQAB\"}]}")]
    [InlineData(200, "no json")]
    [InlineData(302, "")]
    public async Task A_JWKS_response_without_keys_rejects_every_token(int status, string body)
    {
        _answer = () => (status, body);
        using var validator = Validator();
        await Assert.ThrowsAsync<SaslException>(async () => await validator.ValidateAsync(Token("one"), default));
    }

    [Fact]
    public async Task An_oversized_JWKS_response_is_rejected()
    {
        _answer = () => (200, new string(' ', 2 * 1024 * 1024) + Keys("one"));
        using var validator = Validator();
        await Assert.ThrowsAsync<SaslException>(async () => await validator.ValidateAsync(Token("one"), default));
    }

    [Theory]
    [InlineData("{\"kty\":\"RSA\",\"kid\":\"broken\",\"n\":\"!\",\"e\":\"AQAB\"}", "key broken: ")]
    [InlineData("{\"kty\":\"RSA\",\"n\":\"AQAB\",\"e\":\"AQAB\"}", "a key without kid: ")]
    [InlineData("{\"kty\":\"EC\",\"kid\":\"off\",\"crv\":\"P-256\",\"x\":\"AAAA\",\"y\":\"AAAA\"}", "key off: ")]
    [InlineData("{\"kty\":7,\"kid\":\"seven\"}", "a key cannot be read: ")]
    [InlineData("{\"kty\":\"RSA\",\"kid\":\"\\ud800\"}", "a key cannot be read: ")]
    [InlineData("1", "a key cannot be read: ")]
    public async Task A_malformed_key_does_not_affect_tokens_signed_by_other_keys(string malformed, string told)
    {
        _answer = () => (200, Keys("one").Replace("[", $"[{malformed},", StringComparison.Ordinal));
        using var validator = Validator();
        for (var refreshes = 1; refreshes <= 2; refreshes++)
        {
            // An unknown key makes the login wait for the download in flight.
            await Assert.ThrowsAsync<SaslException>(async () => await validator.ValidateAsync(Token("unknown"), default));
            Assert.Equal("alice", (await validator.ValidateAsync(Token("one"), default)).Principal);
            Assert.Equal(refreshes, _asked.Count);
            Assert.Contains(told, Assert.Single(_log.Warnings), StringComparison.Ordinal);
            _time.Advance(TimeSpan.FromSeconds(11));
        }
    }

    [Theory]
    [InlineData(false, "cli ent:se+cret")]
    [InlineData(true, "cli+ent:se%2Bcret")]
    public async Task A_client_credentials_token_is_cached_for_most_of_its_lifetime(bool encodes, string credentials)
    {
        _answer = () => (200, Granted);
        using var endpoint = Endpoint(
            new()
            {
                Address = _address,
                ClientId = "cli ent",
                ClientSecret = "se+cret",
                Scope = "read write",
                EncodesHeader = encodes,
            }
        );
        Assert.Equal("t1", await endpoint.GetAsync(Cancellation));
        Assert.Equal("t1", await endpoint.GetAsync(Cancellation));
        _time.Advance(TimeSpan.FromSeconds(81));
        Assert.Equal("t2", await endpoint.GetAsync(Cancellation));
        Assert.Equal($"POST Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials))} grant_type=client_credentials&scope=read+write", _asked[0]);
    }

    [Fact]
    public async Task A_failed_refresh_backs_off_and_keeps_the_current_token_until_it_expires()
    {
        _answer = () => (200, Granted);
        using var endpoint = Endpoint(
            new()
            {
                Address = _address,
                ClientId = "client",
                ClientSecret = "top-secret",
            }
        );
        Assert.Equal("t1", await endpoint.GetAsync(Cancellation));
        _answer = () => (401, "");
        _time.Advance(TimeSpan.FromSeconds(81));
        for (var i = 0; i < 5; i++)
            Assert.Equal("t1", await endpoint.GetAsync(Cancellation));
        Assert.Equal(2, _asked.Count);
        _time.Advance(TimeSpan.FromMilliseconds(101));
        Assert.Equal("t1", await endpoint.GetAsync(Cancellation));
        _time.Advance(TimeSpan.FromMilliseconds(101));
        Assert.Equal("t1", await endpoint.GetAsync(Cancellation));
        Assert.Equal(3, _asked.Count);
        Assert.All(_log.Warnings, line => Assert.Contains("The current token is valid for 1", line, StringComparison.Ordinal));

        _time.Advance(TimeSpan.FromSeconds(20));
        await Assert.ThrowsAsync<SaslException>(async () => await endpoint.GetAsync(Cancellation));
        _answer = () => (200, Granted);
        Assert.Equal("t5", await endpoint.GetAsync(Cancellation));
    }

    [Fact]
    public async Task A_transient_provider_failure_is_retried()
    {
        _answer = () => _asked.Count < 3 ? (503, "") : (200, Granted);
        using var endpoint = new TokenEndpoint(
            new()
            {
                Address = _address,
                ClientId = "client",
                ClientSecret = "secret",
                RetryBackoff = TimeSpan.FromMilliseconds(1),
            },
            TimeProvider.System,
            _log
        );
        Assert.Equal("t3", await endpoint.GetAsync(Cancellation));
    }

    [Theory]
    [InlineData(401, "{\"error\":\"invalid_client\"}")]
    [InlineData(200, "{}")]
    [InlineData(200, "[]")]
    [InlineData(307, "")]
    public async Task A_token_request_error_does_not_reveal_the_client_secret(int status, string body)
    {
        _answer = () => (status, body);
        using var endpoint = Endpoint(
            new()
            {
                Address = _address,
                ClientId = "client",
                ClientSecret = "top-secret",
            }
        );
        var error = await Assert.ThrowsAsync<SaslException>(async () => await endpoint.GetAsync(Cancellation));
        Assert.DoesNotContain("top-secret", error.ToString());
        Assert.Single(_asked);
    }

    [Theory]
    [InlineData(true, "", 600)]
    [InlineData(true, ",\"expires_in\":3600", 600)]
    [InlineData(true, ",\"expires_in\":\"40\"", 40)]
    [InlineData(false, ",\"expires_in\":\"40\"", 40)]
    [InlineData(false, ",\"expires_in\":null", 300)]
    public async Task A_token_is_renewed_before_its_JWT_expiry_or_its_response_lifetime_whichever_is_earlier(bool isJwt, string expiresIn, int seconds)
    {
        _answer = () => (200, $$"""{"access_token":"{{(isJwt ? Token("one") : "an.opaque.token")}}"{{expiresIn}}}""");
        using var endpoint = Endpoint(
            new()
            {
                Address = _address,
                ClientId = "client",
                ClientSecret = "secret",
            }
        );
        await endpoint.GetAsync(Cancellation);
        _time.Advance(TimeSpan.FromSeconds(seconds * 0.7));
        await endpoint.GetAsync(Cancellation);
        Assert.Single(_asked);
        _time.Advance(TimeSpan.FromSeconds(seconds * 0.2));
        await endpoint.GetAsync(Cancellation);
        Assert.Equal(2, _asked.Count);
    }

    [Fact]
    public async Task A_rejected_token_is_replaced_at_a_limited_rate()
    {
        _answer = () => (200, Granted);
        using var endpoint = Endpoint(
            new()
            {
                Address = _address,
                ClientId = "client",
                ClientSecret = "secret",
            }
        );
        using var client = new OAuthBearerClient(endpoint.GetAsync, new Dictionary<string, string>()) { OnRejected = endpoint.Reject };
        await client.EvaluateAsync(default, default);
        await client.EvaluateAsync("""{"status":"invalid_token"}"""u8.ToArray(), default);
        Assert.Equal("t1", await endpoint.GetAsync(Cancellation));
        _time.Advance(TimeSpan.FromSeconds(11));
        Assert.Equal("t2", await endpoint.GetAsync(Cancellation));
        _time.Advance(TimeSpan.FromSeconds(11));
        Assert.Equal("t2", await endpoint.GetAsync(Cancellation));
    }

    [Fact]
    public async Task A_failed_token_request_is_logged_before_the_retries_end()
    {
        _answer = () => (503, "");
        using var endpoint = Endpoint(
            new()
            {
                Address = _address,
                ClientId = "client",
                ClientSecret = "secret",
            }
        );
        using var timeout = new CancellationTokenSource();
        var fetching = endpoint.GetAsync(timeout.Token).AsTask();
        await Wait.UntilAsync(() => _log.Warnings.Any(line => line.Contains($"token from {_address}", StringComparison.Ordinal)));
        await timeout.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => fetching);
    }

    private Task UntilAcceptedAsync(JwksValidator validator, string key) =>
        Wait.UntilAsync(async () => await Record.ExceptionAsync(async () => await validator.ValidateAsync(Token(key), default)) is null);

    private Task AdvanceUntilRequestAsync(int count, TimeSpan step) =>
        Wait.UntilAsync(() =>
        {
            if (_asked.Count < count)
                _time.Advance(step);
            return _asked.Count >= count;
        });

    private string Granted => $$"""{"access_token":"t{{_asked.Count}}","expires_in":100,"token_type":"bearer"}""";

    private TokenEndpoint Endpoint(TokenEndpointOptions options) => new(options, _time, _log);

    private JwksValidator Validator() =>
        new(_address, new JwtRules { RequiresIssuedAt = false }, TimeSpan.FromHours(1), TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(10), _time, _log);

    private string Keys(string id)
    {
        var rsa = _key.ExportParameters(false);
        return $$"""{"keys":[{"kty":"RSA","kid":"{{id}}","n":"{{Base64Url.EncodeToString(rsa.Modulus)}}","e":"{{Base64Url.EncodeToString(rsa.Exponent)}}"}]}""";
    }

    private string Token(string key)
    {
        var claims = $$"""{"sub":"alice","exp":{{_time.GetUtcNow().ToUnixTimeSeconds() + 600}}}""";
        var text =
            Base64Url.EncodeToString(Encoding.UTF8.GetBytes($$"""{"alg":"RS256","kid":"{{key}}"}"""))
            + "."
            + Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims));
        return text + "." + Base64Url.EncodeToString(_key.SignData(Encoding.ASCII.GetBytes(text), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1));
    }

    private async Task ServeAsync()
    {
        while (_listener.IsListening)
        {
            HttpListenerContext context;
            try
            {
                context = await _listener.GetContextAsync();
            }
            catch (Exception e) when (e is HttpListenerException or ObjectDisposedException)
            {
                return;
            }
            using var reader = new StreamReader(context.Request.InputStream);
            _asked.Add($"{context.Request.HttpMethod} {context.Request.Headers["Authorization"]} {await reader.ReadToEndAsync()}");
            await _gate;
            var (status, body) = _answer();
            context.Response.StatusCode = status;
            if (status is 302 or 307)
                context.Response.RedirectLocation = "http://localhost:1/";
            // HttpListener ends an empty chunked body twice, which corrupts the next response on the connection.
            context.Response.ContentLength64 = Encoding.UTF8.GetByteCount(body);
            await context.Response.OutputStream.WriteAsync(Encoding.UTF8.GetBytes(body));
            context.Response.Close();
        }
    }
}
