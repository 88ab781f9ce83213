using Barnabas.Configuration;
using Barnabas.Hosting;
using Barnabas.Hosting.Lifecycle;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.SchemaRegistry;

/// <summary>Adds a schema registry to a cluster of the Generic Host.</summary>
public static class SchemaRegistryHosting
{
    /// <summary>
    /// Registers a <see cref="SchemaRegistryClient"/>, keyed by the cluster's name if it has one. It is configured by the subsection <c>SchemaRegistry</c> of
    /// the cluster's section, with <c>Url</c> and the names of Confluent's clients. Invalid settings fail the start of the host. An unreachable registry does
    /// not, but degrades the cluster's health check.
    /// </summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="configure">Returns a copy of the configured options, created with <c>with</c>. It can set the URL if the configuration has none.</param>
    public static BarnabasBuilder AddSchemaRegistry(this BarnabasBuilder builder, Func<SchemaRegistryOptions, SchemaRegistryOptions>? configure = null) =>
        builder.AddSchemaRegistry((_, options) => configure is null ? options : configure(options));

    /// <summary>
    /// Like <see cref="AddSchemaRegistry(BarnabasBuilder, Func{SchemaRegistryOptions, SchemaRegistryOptions})"/>, with the host's services, such as a
    /// credential provider.
    /// </summary>
    public static BarnabasBuilder AddSchemaRegistry(
        this BarnabasBuilder builder,
        Func<IServiceProvider, SchemaRegistryOptions, SchemaRegistryOptions> configure
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        var cluster = builder.Cluster;

        // A null key registers and resolves an ordinary service.
        builder.Services.AddKeyedSingleton(cluster.Name, (services, _) => Create(configure(services, RegistrySection.Read(cluster, services))));
        builder.Services.AddSingleton<IHealthSource>(services => new RegistryHealth(cluster, services));
        cluster.Checks.Add(services => services.GetRequiredKeyedService<SchemaRegistryClient>(cluster.Name));
        return builder;
    }

    private static SchemaRegistryClient Create(SchemaRegistryOptions options)
    {
        if (string.IsNullOrWhiteSpace(options.Url))
            throw new ConfigException("The schema registry has no URL. Set SchemaRegistry:Url in the cluster's section or connection string.");
        try
        {
            return new(options);
        }
        catch (ArgumentException error)
        {
            throw new ConfigException(error.Message);
        }
    }

    private sealed class RegistryHealth(ClusterSettings cluster, IServiceProvider services) : IHealthSource
    {
        public ClusterSettings Cluster => cluster;

        public async Task<IReadOnlyList<string>> DescribeProblemsAsync(CancellationToken cancellationToken) =>
            await services.GetRequiredKeyedService<SchemaRegistryClient>(cluster.Name).FindProblemAsync(cancellationToken) is { } problem
                ? [$"The schema registry is unavailable: {problem}"]
                : [];
    }
}
