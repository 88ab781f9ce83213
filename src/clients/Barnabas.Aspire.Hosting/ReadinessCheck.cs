using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Aspire.Hosting;

/// <summary>
/// The resource's health check. It queries the schema registry, which starts only after it has read its topic from the broker in the same process. Every failed
/// check is logged, so a check waits for a process that is starting.
/// </summary>
internal sealed class ReadinessCheck(BarnabasResource resource, TimeProvider time) : IHealthCheck
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_backoff = TimeSpan.FromMilliseconds(100);
    private static readonly HttpClient s_http = new(new SocketsHttpHandler { UseProxy = false });

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        using var timeout = new CancellationTokenSource(s_timeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        var url = new Uri($"{resource.SchemaRegistryEndpoint.Url}/schemas/types");
        var problem = "No response.";
        try
        {
            while (await QueryAsync(url, limit.Token) is { } error)
            {
                problem = error;
                await Task.Delay(s_backoff, time, limit.Token);
            }
            return HealthCheckResult.Healthy();
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return HealthCheckResult.Unhealthy($"The broker or its schema registry is not ready: {problem}");
        }
    }

    /// <returns>The error, or null if the request succeeded.</returns>
    private static async Task<string?> QueryAsync(Uri url, CancellationToken cancellationToken)
    {
        try
        {
            await s_http.GetStringAsync(url, cancellationToken);
            return null;
        }
        catch (HttpRequestException error)
        {
            return error.Message;
        }
    }
}
