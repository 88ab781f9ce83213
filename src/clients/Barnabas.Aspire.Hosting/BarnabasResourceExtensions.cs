using Aspire.Hosting.ApplicationModel;
using Barnabas.Aspire.Hosting;
using Barnabas.Client.Admin;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Aspire.Hosting;

/// <summary>Adds Barnabas to an Aspire app host.</summary>
public static class BarnabasResourceExtensions
{
    /// <summary>
    /// Adds a broker with a web console and a schema registry, which listen on loopback only. Resources that reference it receive the connection string
    /// <c>host:port</c> and the setting <c>Kafka:NAME:SchemaRegistry:Url</c>. In publish mode, adds a connection string parameter instead.
    /// </summary>
    /// <remarks>
    /// The executable is the one given to <c>WithCommand</c>, or else the .NET tool <c>barnabas</c> from this package's feed, or else <c>barnabas</c> on PATH.
    /// </remarks>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="port">The port for Kafka clients. Defaults to a free port.</param>
    public static IResourceBuilder<BarnabasResource> AddBarnabas(this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        var resource = new BarnabasResource(name, builder.AppHostDirectory);
        if (builder.ExecutionContext.IsPublishMode)
        {
            resource.Parameter = builder.AddConnectionString(name).Resource;
            return builder.CreateResourceBuilder(resource);
        }

        builder.Services.TryAddSingleton(CreateWorkspace);
        builder.Services.TryAddSingleton(services => ExecutableLocator.OfProcess(services.GetRequiredService<Workspace>()));
        var healthCheck = $"{name}_ready";
        builder.Services.AddHealthChecks().AddCheck(healthCheck, new ReadinessCheck(resource, TimeProvider.System));
        builder.Eventing.Subscribe<BeforeStartEvent>(
            (start, _) =>
            {
                SchemaRegistrySetting.AddToClients(resource, start.Model);
                return Task.CompletedTask;
            }
        );

        // Clients connect to the address that the broker advertises, so a proxy would only carry their first request.
        return builder
            .AddResource(resource)
            .WithEndpoint(name: resource.PrimaryEndpoint.EndpointName, port: port, isProxied: false)
            .WithHttpEndpoint(name: resource.ConsoleEndpoint.EndpointName, isProxied: false)
            .WithHttpEndpoint(name: resource.SchemaRegistryEndpoint.EndpointName, isProxied: false)
            .WithUrlForEndpoint(resource.ConsoleEndpoint.EndpointName, url => url.DisplayText = "Console")
            .WithUrlForEndpoint(resource.SchemaRegistryEndpoint.EndpointName, url => url.DisplayLocation = UrlDisplayLocation.DetailsOnly)
            .WithArgs(context => AddArguments(resource, context))
            .WithEnvironment(context => context.EnvironmentVariables["LOG_DIR"] = TemporaryPath(resource, context.ExecutionContext, "logs"))
            .WithHealthCheck(healthCheck)
            .OnBeforeResourceStarted((_, start, token) => LocateExecutableAsync(builder.CreateResourceBuilder(resource), start.Services, token))
            .OnResourceReady((_, ready, token) => DeclaredTopics.CreateAsync(resource, LoggerOf(resource, ready.Services), token));
    }

    /// <summary>Keeps the records, offsets and schemas between runs. By default, they are deleted when the app host stops.</summary>
    /// <param name="builder">The resource.</param>
    /// <param name="path">The directory, which is created if necessary. A relative path starts at the app host's project directory.</param>
    public static IResourceBuilder<BarnabasResource> WithDataDirectory(this IResourceBuilder<BarnabasResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        builder.Resource.DataDirectory = Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory);
        return builder;
    }

    /// <summary>Creates a topic before the resources that wait for the broker start. An existing topic is not changed. Applies only to run mode.</summary>
    /// <param name="builder">The resource.</param>
    /// <param name="name">The topic's name.</param>
    /// <param name="partitions">The number of partitions.</param>
    /// <param name="configs">The topic's configuration, such as <c>cleanup.policy</c>.</param>
    /// <exception cref="ArgumentException">The topic has already been declared.</exception>
    public static IResourceBuilder<BarnabasResource> WithTopic(
        this IResourceBuilder<BarnabasResource> builder,
        string name,
        int partitions = 1,
        IReadOnlyDictionary<string, string?>? configs = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(partitions);
        if (builder.Resource.Topics.Exists(topic => topic.Name == name))
            throw new ArgumentException($"The topic {name} is declared twice.", nameof(name));
        var topic = new NewTopic { Name = name, PartitionCount = partitions };
        builder.Resource.Topics.Add(configs is null ? topic : topic with { Configs = configs });
        return builder;
    }

    // DistributedApplication.Run does not dispose the services.
    private static Workspace CreateWorkspace(IServiceProvider services)
    {
        var workspace = new Workspace(Path.Combine(services.GetRequiredService<IAspireStore>().BasePath, "barnabas"));
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopped.Register(workspace.Dispose);
        return workspace;
    }

    private static void AddArguments(BarnabasResource resource, CommandLineArgsCallbackContext context)
    {
        object[] arguments =
        [
            "start",
            "--port",
            resource.PrimaryEndpoint.Property(EndpointProperty.TargetPort),
            "--data",
            resource.DataDirectory ?? TemporaryPath(resource, context.ExecutionContext, "data"),
            "--console-listener",
            ListenerOf(resource.ConsoleEndpoint),
            "--console-cluster-name",
            resource.Name,
            "--schema-registry",
            "--schema-registry-listener",
            ListenerOf(resource.SchemaRegistryEndpoint),
        ];
        foreach (var argument in arguments)
            context.Args.Add(argument);
    }

    private static ReferenceExpression ListenerOf(EndpointReference endpoint) =>
        ReferenceExpression.Create($"http://localhost:{endpoint.Property(EndpointProperty.TargetPort)}");

    private static string TemporaryPath(BarnabasResource resource, DistributedApplicationExecutionContext context, string name) =>
        Path.Combine(context.Services.GetRequiredService<Workspace>().RunDirectory, "nodes", resource.Name, name);

    private static async Task LocateExecutableAsync(IResourceBuilder<BarnabasResource> builder, IServiceProvider services, CancellationToken cancellationToken)
    {
        var locator = services.GetRequiredService<ExecutableLocator>();
        var resource = builder.Resource;
        try
        {
            builder.WithCommand(
                resource.Command == BarnabasResource.DefaultCommand
                    ? await locator.LocateAsync(LoggerOf(resource, services), cancellationToken)
                    : locator.Resolve(resource.Command, builder.ApplicationBuilder.AppHostDirectory)
            );
        }
        catch (DistributedApplicationException error)
        {
            // Aspire shows the exception only in the dashboard.
            AspireLogMessages.StartFailed(services.GetRequiredService<ILogger<BarnabasResource>>(), resource.Name, error.Message);
            throw;
        }
    }

    private static ILogger LoggerOf(BarnabasResource resource, IServiceProvider services) =>
        services.GetRequiredService<ResourceLoggerService>().GetLogger(resource);
}
