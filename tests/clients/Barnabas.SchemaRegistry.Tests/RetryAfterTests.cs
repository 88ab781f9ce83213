using System.Net;
using Barnabas.Testing;

namespace Barnabas.SchemaRegistry.Tests;

public sealed class RetryAfterTests
{
    [Theory]
    [InlineData(429, "7", 7)]
    [InlineData(503, "Fri, 01 Jan 2027 00:00:20 GMT", 20)]
    [InlineData(429, "86400", 60)]
    public Task A_retry_waits_for_Retry_After(int status, string header, int seconds) =>
        Simulation.RunAsync(1, new() { Nodes = 1, HasFaults = false }, async simulation =>
        {
            using var handler = new Throttling((HttpStatusCode)status, header);
            var options = new SchemaRegistryOptions
            {
                Url = "http://registry",
                Handler = handler,
                Time = simulation.Time,
            };
            using var client = new SchemaRegistryClient(options);
            var start = simulation.Time.GetTimestamp();
            Assert.Empty(await client.GetSubjectsAsync());
            Assert.Equal(seconds, (int)simulation.Time.GetElapsedTime(start).TotalSeconds);
        });

    private sealed class Throttling(HttpStatusCode status, string retryAfter) : HttpMessageHandler
    {
        private int _requests;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var response = new HttpResponseMessage(++_requests == 1 ? status : HttpStatusCode.OK) { Content = new StringContent("[]") };
            response.Headers.Add("Date", "Fri, 01 Jan 2027 00:00:00 GMT");
            response.Headers.Add("Retry-After", retryAfter);
            return Task.FromResult(response);
        }
    }
}
