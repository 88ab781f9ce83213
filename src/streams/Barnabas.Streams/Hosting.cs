using Barnabas.Client;
using Barnabas.Streams;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods that run a Kafka Streams application in the .NET Generic Host.</summary>
public static class KafkaStreamsServices
{
    /// <summary>
    /// Adds a <see cref="KafkaStreams"/> that starts and stops with the host. It reads Kafka property names from a configuration section such as
    /// <c>builder.Configuration.GetSection("Streams")</c>.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configuration">The configuration section.</param>
    /// <param name="define">Defines the topology.</param>
    /// <param name="configure">Modifies the options that were read from the configuration.</param>
    public static IServiceCollection AddKafkaStreams(
        this IServiceCollection services,
        IConfiguration configuration,
        Action<StreamsBuilder> define,
        Func<StreamsOptions, StreamsOptions>? configure = null
    ) => AddKafkaStreams(services, configuration, (_, builder) => define(builder), configure);

    /// <summary>Adds a hosted <see cref="KafkaStreams"/> whose topology resolves services from the service provider.</summary>
    /// <inheritdoc cref="AddKafkaStreams(IServiceCollection, IConfiguration, Action{StreamsBuilder}, Func{StreamsOptions, StreamsOptions})"/>
    public static IServiceCollection AddKafkaStreams(
        this IServiceCollection services,
        IConfiguration configuration,
        Action<IServiceProvider, StreamsBuilder> define,
        Func<StreamsOptions, StreamsOptions>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return AddKafkaStreams(
            services,
            () => StreamsOptions.Read(configuration) is var options && configure is not null ? configure(options) : options,
            define
        );
    }

    /// <summary>Adds a <see cref="KafkaStreams"/> that starts and stops with the host.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="options">The application options.</param>
    /// <param name="define">Defines the topology.</param>
    public static IServiceCollection AddKafkaStreams(this IServiceCollection services, StreamsOptions options, Action<StreamsBuilder> define) =>
        AddKafkaStreams(services, () => options, (_, builder) => define(builder));

    /// <summary>Adds a health check that reports unhealthy if the application has failed, and degraded while it waits for its tasks.</summary>
    public static IHealthChecksBuilder AddKafkaStreams(this IHealthChecksBuilder builder, string name = "kafka-streams", IEnumerable<string>? tags = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(
            new HealthCheckRegistration(name, static services => new StateCheck(services.GetRequiredService<KafkaStreams>()), HealthStatus.Unhealthy, tags)
        );
    }

    private static IServiceCollection AddKafkaStreams(
        IServiceCollection services,
        Func<StreamsOptions> options,
        Action<IServiceProvider, StreamsBuilder> define
    )
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(define);
        if (services.Any(service => service.ServiceType == typeof(KafkaStreams)))
            throw new InvalidOperationException("AddKafkaStreams was called before: a host runs one application, so define all streams in one call.");
        services.AddSingleton(provider =>
        {
            var builder = new StreamsBuilder();
            define(provider, builder);
            var known = options();
            return new KafkaStreams(builder.Build(known), known, ClientEnvironment.ForProgram(provider.GetService<ILoggerFactory>()));
        });
        return services.AddSingleton<IHostedService, Runner>();
    }

    // The host starts even if the cluster is unreachable, and stops if the application fails.
    private sealed class Runner(KafkaStreams streams) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => streams.RunAsync(stoppingToken);
    }

    private sealed class StateCheck(KafkaStreams streams) : IHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
            Task.FromResult(
                streams.State switch
                {
                    KafkaStreamsState.Running => HealthCheckResult.Healthy(),
                    KafkaStreamsState.PendingError or KafkaStreamsState.Error => new HealthCheckResult(
                        context.Registration.FailureStatus,
                        streams.Completion.Exception?.GetBaseException().Message,
                        streams.Completion.Exception
                    ),
                    var state => HealthCheckResult.Degraded($"The application is {state}."),
                }
            );
    }
}
