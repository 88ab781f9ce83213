using System.Net;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Tests;

public sealed class ResponseReaderTests
{
    [Theory]
    [InlineData(401, """{"message":"Sign in first."}""", "Sign in first.", true)]
    [InlineData(401, "{}", "HTTP 401", false)]
    [InlineData(403, """{"error":"forbidden"}""", "HTTP 403", false)]
    [InlineData(413, "<html>", "HTTP 413", false)]
    [InlineData(502, "null", "HTTP 502", false)]
    [InlineData(504, "", "HTTP 504", false)]
    [InlineData(200, "<html>", "HTTP 200", false)]
    public async Task Every_failed_request_has_an_error_message(int status, string body, string expected, bool needsSignIn)
    {
        using var response = new HttpResponseMessage((HttpStatusCode)status) { Content = new StringContent(body) };
        response.Content.Headers.ContentType!.CharSet = "euc-kr";
        var isSignInRequested = false;
        var reader = new ResponseReader(isKorean: false, () => isSignInRequested = true);
        var (data, failure) = await reader.ReadAsync(response, ConsoleJson.Default.Success, TestContext.Current.CancellationToken);
        Assert.Null(data);
        Assert.Contains(expected, failure, StringComparison.Ordinal);
        Assert.Equal(needsSignIn, isSignInRequested);
    }
}
