using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Broker.Security.OAuth;
using Barnabas.Transport.Sasl;
using Barnabas.Transport.Sasl.OAuth;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Transport.Tests.Sasl;

public sealed class OAuthTests : IDisposable
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    private readonly RSA _key = TestCertificates.SharedKey();
    private readonly ECDsa _curve = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly string _file = Path.GetTempFileName();

    public OAuthTests()
    {
        var rsa = _key.ExportParameters(false);
        var point = _curve.ExportParameters(false).Q;
        File.WriteAllText(
            _file,
            $$"""
            {"keys":[
              {"kty":"RSA","kid":"one","use":"sig","n":"{{Base64Url.EncodeToString(rsa.Modulus)}}","e":"{{Base64Url.EncodeToString(rsa.Exponent)}}"},
              {"kty":"EC","kid":"two","crv":"P-256","x":"{{Base64Url.EncodeToString(point.X)}}","y":"{{Base64Url.EncodeToString(point.Y)}}"},
              {"kty":"EC","kid":"one","crv":"P-256","x":"{{Base64Url.EncodeToString(point.X)}}","y":"{{Base64Url.EncodeToString(point.Y)}}"},
              {"kty":"RSA","kid":"pss","alg":"PS512","key_ops":["verify"],"n":"{{Base64Url.EncodeToString(rsa.Modulus)}}","e":"{{Base64Url.EncodeToString(
                rsa.Exponent
            )}}"},
              {"kty":"RSA","kid":"seals","key_ops":["encrypt"],"n":"{{Base64Url.EncodeToString(rsa.Modulus)}}","e":"{{Base64Url.EncodeToString(
                rsa.Exponent
            )}}"},
              {"kty":"RSA","kid":"encrypts","use":"enc","n":"{{Base64Url.EncodeToString(rsa.Modulus)}}","e":"{{Base64Url.EncodeToString(rsa.Exponent)}}"},
              {"kty":"oct","kid":"three","k":"AAAA"}]}
            """
        );
    }

    public void Dispose()
    {
        _key.Dispose();
        _curve.Dispose();
        File.Delete(_file);
    }

    [Theory]
    [InlineData("RS256", "one")]
    [InlineData("PS512", "one")]
    [InlineData("ES256", "two")]
    // Two key types with the same key id.
    [InlineData("ES256", "one")]
    [InlineData("PS512", "pss")]
    public async Task A_valid_token_yields_its_principal_and_scopes(string algorithm, string key)
    {
        var token = await Validator().ValidateAsync(Token(algorithm, key, Claims()), default);
        Assert.Equal(("alice", "read write"), (token.Principal, string.Join(' ', token.Scopes)));
    }

    [Theory]
    [InlineData("none", "one")]
    [InlineData("HS256", "one")]
    [InlineData("HS256", "three")]
    [InlineData("RS256", "nobody's")]
    [InlineData("ES384", "two")]
    [InlineData("RS256", "two")]
    [InlineData("RS256", "pss")]
    [InlineData("RS256", "seals")]
    [InlineData("RS256", "encrypts")]
    [InlineData("", "one")]
    [InlineData("RS1", "one")]
    [InlineData("\\ud800", "one")]
    [InlineData("RS256", "one\",\"crit\":[\"x\"],\"x\":\"")]
    public async Task Unsigned_and_wrongly_signed_tokens_are_rejected(string algorithm, string key) =>
        await Assert.ThrowsAsync<SaslException>(async () => await Validator().ValidateAsync(Token(algorithm, key, Claims()), default));

    [Theory]
    [InlineData("\"iss\":\"other\"")]
    [InlineData("\"aud\":\"other\"")]
    [InlineData("\"sub\":\"\"")]
    [InlineData("\"sub\":7")]
    [InlineData("\"sub\":\"\\ud800\"")]
    [InlineData("\"aud\":[7,\"\\ud800\",[\"kafka\"]]")]
    [InlineData("\"exp\":1000")]
    [InlineData("\"exp\":\"soon\"")]
    [InlineData("\"exp\":null")]
    [InlineData("\"exp\":1e300")]
    [InlineData("\"iat\":99999999999")]
    [InlineData("\"nbf\":99999999999")]
    [InlineData("\"nbf\":\"tomorrow\"")]
    [InlineData("\"sub\":\" \"")]
    public async Task Invalid_claims_are_rejected(string claim) =>
        await Assert.ThrowsAsync<SaslException>(async () => await Validator().ValidateAsync(Token("RS256", "one", Claims(claim)), default));

    [Fact]
    public async Task The_audience_may_be_a_single_string() =>
        Assert.Equal("alice", (await Validator().ValidateAsync(Token("RS256", "one", Claims("\"aud\":\"kafka\"")), default)).Principal);

    [Fact]
    public async Task Time_of_issue_in_the_future_is_accepted_and_the_subject_is_trimmed()
    {
        var claims = Claims($"\"iat\":{Now.ToUnixTimeSeconds() + 300},\"sub\":\" alice \"");
        Assert.Equal("alice", (await Validator().ValidateAsync(Token("RS256", "one", claims), default)).Principal);
    }

    [Fact]
    public async Task Token_with_an_audience_is_rejected_if_no_audience_is_expected()
    {
        var hour = TimeSpan.FromHours(1);
        using var validator = new JwksValidator(new Uri(_file), new JwtRules(), hour, hour, hour, TimeProvider.System, NullLogger.Instance);
        Assert.Equal("alice", (await validator.ValidateAsync(Token("RS256", "one", Claims("\"aud\":null")), default)).Principal);

        using var server = new OAuthBearerServer(validator);
        using var client = new OAuthBearerClient(_ => new(Token("RS256", "one", Claims())), new Dictionary<string, string>());
        var status = await server.EvaluateAsync(await client.EvaluateAsync(default, default), default);
        var error = await Assert.ThrowsAsync<SaslException>(async () => await server.EvaluateAsync(await client.EvaluateAsync(status, default), default));
        Assert.All([error.Message, error.PeerMessage], text => Assert.Contains("sasl.oauthbearer.expected.audience", text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_tampered_token_is_rejected()
    {
        var parts = Token("RS256", "one", Claims()).Split('.');
        var other = Base64Url.EncodeToString(Encoding.UTF8.GetBytes(Claims("\"sub\":\"root\"")));
        await Assert.ThrowsAsync<SaslException>(async () => await Validator().ValidateAsync($"{parts[0]}.{other}.{parts[2]}", default));
    }

    [Fact]
    public async Task Client_and_server_exchange_a_token()
    {
        using var server = new OAuthBearerServer(Validator());
        using var client = new OAuthBearerClient(_ => new(Token("RS256", "one", Claims())), new Dictionary<string, string> { ["tenant"] = "x" });
        var answer = await server.EvaluateAsync(await client.EvaluateAsync(default, default), default);
        Assert.Null(await client.EvaluateAsync(answer, default));
        Assert.Equal((true, true, "alice"), (server.IsComplete, client.IsComplete, server.AuthorizationId));
        Assert.True(server.ExpiresAt > Now);
    }

    [Fact]
    public async Task An_invalid_token_gets_an_error_status_before_the_exchange_fails()
    {
        using var server = new OAuthBearerServer(Validator());
        using var client = new OAuthBearerClient(_ => new(Token("none", "one", Claims())), new Dictionary<string, string>());
        var status = await server.EvaluateAsync(await client.EvaluateAsync(default, default), default);
        Assert.Equal("{\"status\":\"invalid_token\"}", Encoding.UTF8.GetString(status));
        var last = await client.EvaluateAsync(status, default);
        await Assert.ThrowsAsync<SaslException>(async () => await server.EvaluateAsync(last, default));
        Assert.False(server.IsComplete);
    }

    [Fact]
    public async Task Unsecured_tokens_are_accepted_only_by_the_unsecured_validator()
    {
        var token = UnsecuredTokens.Create(
            new Dictionary<string, string> { ["unsecuredLoginStringClaim_sub"] = "bob", ["unsecuredLoginListClaim_scope"] = "|a|b" },
            Now
        );
        var believed = await new UnsecuredJwtValidator(new JwtRules { RequiredScopes = ["a"] }, TimeProvider.System).ValidateAsync(token, default);
        Assert.Equal(("bob", "a b"), (believed.Principal, string.Join(' ', believed.Scopes)));
        await Assert.ThrowsAsync<SaslException>(async () => await Validator().ValidateAsync(token, default));
        await Assert.ThrowsAsync<SaslException>(async () =>
            await new UnsecuredJwtValidator(new JwtRules(), TimeProvider.System).ValidateAsync(Token("RS256", "one", Claims()), default)
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("a.b")]
    [InlineData("!.!.!")]
    [InlineData("W10.W10.")]
    public async Task A_malformed_token_is_rejected(string token) =>
        await Assert.ThrowsAsync<SaslException>(async () => await Validator().ValidateAsync(token, default));

    [Fact]
    public void The_token_endpoint_rejects_file_URLs() =>
        Assert.Throws<ArgumentException>(() =>
            new TokenEndpoint(
                new TokenEndpointOptions
                {
                    Address = new Uri("file:///etc/passwd"),
                    ClientId = "a",
                    ClientSecret = "b",
                },
                TimeProvider.System,
                NullLogger.Instance
            )
        );

    private JwksValidator Validator() =>
        new(
            new Uri(_file),
            new JwtRules
            {
                Issuer = "https://id.example",
                Audiences = ["kafka"],
                ClockSkew = TimeSpan.FromSeconds(5),
            },
            TimeSpan.FromHours(1),
            TimeSpan.FromMilliseconds(100),
            TimeSpan.FromSeconds(10),
            TimeProvider.System,
            NullLogger.Instance
        );

    // If a claim appears twice, the last value wins.
    private static string Claims(string last = "\"x\":1") =>
        $$"""{"sub":"alice","iss":"https://id.example","aud":["other","kafka"],"scope":"read write","iat":{{Now.ToUnixTimeSeconds()}},"exp":{{Now.ToUnixTimeSeconds() + 600}},{{last}}}""";

    private string Token(string algorithm, string key, string claims)
    {
        var text =
            Base64Url.EncodeToString(Encoding.UTF8.GetBytes($$"""{"alg":"{{algorithm}}","kid":"{{key}}"}"""))
            + "."
            + Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims));
        var bytes = Encoding.ASCII.GetBytes(text);
        var signature = algorithm switch
        {
            "none" => [],
            "HS256" => HMACSHA256.HashData(_key.ExportSubjectPublicKeyInfo(), bytes),
            "ES256" => _curve.SignData(bytes, HashAlgorithmName.SHA256),
            "ES384" => _curve.SignData(bytes, HashAlgorithmName.SHA384),
            "PS512" => _key.SignData(bytes, HashAlgorithmName.SHA512, RSASignaturePadding.Pss),
            _ => _key.SignData(bytes, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1),
        };
        return text + "." + Base64Url.EncodeToString(signature);
    }
}
