using Barnabas.Client;
using Barnabas.Streams;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Runs stream applications in programs with a host.</summary>
public static class KafkaStreamsServices
{
    /// <summary>
    /// Adds a <see cref="KafkaStreams"/> that starts and stops with the program, configured by a section such as
    /// <c>builder.Configuration.GetSection("Streams")</c> with Kafka's names.
    /// </summary>
    /// <param name="services">The program's services.</param>
    /// <param name="configuration">The section.</param>
    /// <param name="define">Says what it does.</param>
    /// <param name="configure">Changes what the configuration says.</param>
    public static IServiceCollection AddKafkaStreams(
        this IServiceCollection services, IConfiguration configuration, Action<StreamsBuilder> define,
        Func<StreamsOptions, StreamsOptions>? configure = null) =>
        AddKafkaStreams(services, configuration, (_, builder) => define(builder), configure);

    /// <summary>The same for a topology that needs services of the program.</summary>
    /// <inheritdoc cref="AddKafkaStreams(IServiceCollection, IConfiguration, Action{StreamsBuilder}, Func{StreamsOptions, StreamsOptions})"/>
    public static IServiceCollection AddKafkaStreams(
        this IServiceCollection services, IConfiguration configuration, Action<IServiceProvider, StreamsBuilder> define,
        Func<StreamsOptions, StreamsOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return AddKafkaStreams(
            services, () => StreamsOptions.Read(configuration) is var options && configure is not null ? configure(options) : options, define);
    }

    /// <summary>Adds a <see cref="KafkaStreams"/> that starts and stops with the program.</summary>
    /// <param name="services">The program's services.</param>
    /// <param name="options">How it runs.</param>
    /// <param name="define">Says what it does.</param>
    public static IServiceCollection AddKafkaStreams(this IServiceCollection services, StreamsOptions options, Action<StreamsBuilder> define) =>
        AddKafkaStreams(services, () => options, (_, builder) => define(builder));

    /// <summary>Adds a check that the application runs: unhealthy when it has failed, degraded while it waits for its tasks.</summary>
    public static IHealthChecksBuilder AddKafkaStreams(this IHealthChecksBuilder builder, string name = "kafka-streams", IEnumerable<string>? tags = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(
            new HealthCheckRegistration(name, static services => new StateCheck(services.GetRequiredService<KafkaStreams>()), HealthStatus.Unhealthy, tags));
    }

    private static IServiceCollection AddKafkaStreams(
        IServiceCollection services, Func<StreamsOptions> options, Action<IServiceProvider, StreamsBuilder> define)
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

    // The program starts whether the cluster is there or not; the host ends it when the application has failed.
    private sealed class Runner(KafkaStreams streams) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => streams.RunAsync(stoppingToken);
    }

    private sealed class StateCheck(KafkaStreams streams) : IHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
            Task.FromResult(streams.State switch
            {
                KafkaStreamsState.Running => HealthCheckResult.Healthy(),
                KafkaStreamsState.PendingError or KafkaStreamsState.Error =>
                    new HealthCheckResult(
                        context.Registration.FailureStatus, streams.Completion.Exception?.GetBaseException().Message, streams.Completion.Exception),
                var state => HealthCheckResult.Degraded($"The application is {state}."),
            });
    }
}
