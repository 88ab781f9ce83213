using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Hosting;

/// <summary>Fails the start of the host if a cluster's configuration is invalid. It does not need a reachable cluster.</summary>
internal sealed class StartupValidator(IEnumerable<ClusterSettings> clusters, IServiceProvider services) : IHostedService
{
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await using var scope = services.CreateAsyncScope();
        foreach (var cluster in clusters)
        {
            cluster.Validate();
            // Constructors validate the options. Resolving the clients skips those that a test has removed or replaced.
            foreach (var type in cluster.ClientTypes)
                _ = cluster.Name is null ? scope.ServiceProvider.GetService(type) : scope.ServiceProvider.GetKeyedService(type, cluster.Name);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
