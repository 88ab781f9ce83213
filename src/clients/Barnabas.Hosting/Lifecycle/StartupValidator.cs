using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Hosting.Lifecycle;

/// <summary>Fails the start of the host if a cluster's configuration or registrations are invalid. It does not need a reachable cluster.</summary>
internal sealed class StartupValidator(IEnumerable<ClusterSettings> clusters, IServiceProvider services) : IHostedService
{
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await using var scope = services.CreateAsyncScope();
        foreach (var cluster in clusters)
        {
            cluster.Validate(services);
            foreach (var check in cluster.Checks)
                check(scope.ServiceProvider);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
