using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Barnabas.Hosting;

/// <summary>The settings that the clients of one <c>AddBarnabas</c> call share. Changed only while services are registered.</summary>
/// <param name="name">The cluster's name and the key of its services; null for the default cluster.</param>
/// <param name="section">The configuration section; null if only addresses were given.</param>
/// <param name="bootstrapServers">The addresses, if there is no section.</param>
internal sealed class ClusterSettings(string? name, IConfiguration? section, string bootstrapServers)
{
    public string? Name { get; } = name;

    /// <summary>Changes to the options of every client, in order.</summary>
    public List<Func<ClientOptions, ClientOptions>> Changes { get; } = [];

    /// <summary>The service types of the registered producers and admin clients.</summary>
    public List<Type> ClientTypes { get; } = [];

    public static ClientEnvironment EnvironmentOf(IServiceProvider services) => ClientEnvironment.ForProgram(services.GetService<ILoggerFactory>());

    public ProducerOptions Producer() => Change(section is null ? new() { BootstrapServers = [bootstrapServers] } : ProducerOptions.Read(section));

    public ConsumerOptions Consumer() => Change(section is null ? new() { BootstrapServers = [bootstrapServers] } : ConsumerOptions.Read(section));

    public AdminClientOptions Admin() => Change(section is null ? new() { BootstrapServers = [bootstrapServers] } : AdminClientOptions.Read(section));

    /// <summary>
    /// Returns the admin client options for the health check. If there is no <c>Admin</c> subsection, uses the consumer's or producer's settings, because the
    /// addresses or the login may be configured only there.
    /// </summary>
    public AdminClientOptions HealthCheck()
    {
        if (Has("Admin"))
            return Admin();
        if (Has("Consumer"))
            return new(Consumer());
        return Has("Producer") ? new(Producer()) : Admin();
    }

    /// <summary>Reads the sections of all client kinds, including those that no registered client uses.</summary>
    /// <exception cref="Barnabas.Configuration.ConfigException">A setting is unknown or invalid.</exception>
    public void Validate()
    {
        if (Has("Producer"))
            _ = Producer();
        if (Has("Consumer"))
            _ = Consumer();
        if (Has("Admin"))
            _ = Admin();
    }

    private bool Has(string subsection) => section?.GetSection(subsection).Exists() ?? false;

    private T Change<T>(T options)
        where T : ClientOptions =>
        Changes.Aggregate(options, static (current, change) =>
            change(current) as T
            ?? throw new InvalidOperationException("The function passed to ConfigureClients must return its argument, or a copy created with 'with'.")
        );
}
