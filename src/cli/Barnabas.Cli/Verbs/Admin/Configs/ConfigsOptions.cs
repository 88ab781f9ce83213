using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;

namespace Barnabas.Cli.Verbs.Admin.Configs;

/// <summary>The options of kafka-configs.</summary>
internal sealed class ConfigsOptions
{
    private static readonly string[] Types = ["topics", "clients", "users", "brokers", "ips", "client-metrics", "groups", "broker-loggers"];

    private readonly Argument _entityType;
    private readonly Argument _entityName;
    private readonly Argument _entityDefault;
    private readonly (Argument Option, string Type)[] _shortcuts;
    private readonly (Argument Option, string Type)[] _defaults;

    public ConfigsOptions()
    {
        var parser = Parser;
        BootstrapServer = parser.Value("--bootstrap-server", "The servers to connect to.", metavar: "HOST:PORT");
        BootstrapController = parser.Value("--bootstrap-controller", "The controllers to connect to.", metavar: "HOST:PORT");
        CommandConfig = parser.Value("--command-config", "Properties of the admin client.", metavar: "FILE");
        Alter = parser.Flag("--alter", "Change configurations.");
        Describe = parser.Flag("--describe", "Show configurations.");
        All = parser.Flag("--all", "Show all configurations, not only those that are set.");
        _entityType = parser.Value("--entity-type", $"The entity type: {string.Join('/', Types)}.");
        _entityName = parser.Value("--entity-name", "The entity name.");
        _entityDefault = parser.Flag("--entity-default", "Use the default entity of the type.");
        AddConfig = parser.Value("--add-config", "Configurations to set, as k1=v1,k2=[v1,v2].");
        AddConfigFile = parser.Value("--add-config-file", "A file of configurations to set.", metavar: "VALUE");
        DeleteConfig = parser.Value("--delete-config", "Comma-separated list of configuration keys to remove.");
        _shortcuts =
        [
            (parser.Value("--topic", "The topic."), "topics"),
            (parser.Value("--broker", "The broker's id."), "brokers"),
            (parser.Value("--broker-logger", "The broker id, for its logger configuration."), "broker-loggers"),
            (parser.Value("--client", "The client's id."), "clients"),
            (parser.Value("--user", "The user."), "users"),
            (parser.Value("--ip", "The address."), "ips"),
            (parser.Value("--client-metrics", "The client metrics subscription."), "client-metrics"),
            (parser.Value("--group", "The group."), "groups"),
        ];
        _defaults =
        [
            (parser.Flag("--client-defaults", "The defaults for all clients."), "clients"),
            (parser.Flag("--user-defaults", "The defaults for all users."), "users"),
            (parser.Flag("--broker-defaults", "The defaults for all brokers."), "brokers"),
            (parser.Flag("--ip-defaults", "The defaults for all IP addresses."), "ips"),
        ];
        parser.Flag("--force", "Has no effect: this tool never prompts.");
    }

    public ArgumentParser Parser { get; } =
        new(
            "Shows and changes configurations of topics, brokers, broker loggers, groups and client metrics subscriptions, and quotas of users, "
                + "clients and addresses."
        );

    public Argument BootstrapServer { get; }

    public Argument BootstrapController { get; }

    public Argument CommandConfig { get; }

    public Argument Alter { get; }

    public Argument Describe { get; }

    public Argument All { get; }

    public Argument AddConfig { get; }

    public Argument AddConfigFile { get; }

    public Argument DeleteConfig { get; }

    /// <summary>Validates the options and returns the entity types and any names, in matching order. An empty name denotes the default entity.</summary>
    public ConfigsEntity Check(ArgumentSet options)
    {
        if (options.Has(Alter) == options.Has(Describe))
            throw new VerbException("Command must include exactly one action: --describe, --alter");
        options.Forbid(Alter, All, Describe);
        options.Forbid(Describe, AddConfig, AddConfigFile, DeleteConfig);
        var entity = Entity(options);
        CheckTypes(options, entity.Types);
        if (options.Has(BootstrapServer) == options.Has(BootstrapController))
            throw new VerbException(
                options.Has(BootstrapServer)
                    ? "Only one of --bootstrap-server or --bootstrap-controller can be specified."
                    : "Either --bootstrap-server or --bootstrap-controller must be specified."
            );
        CheckNames(options, entity);
        if (!options.Has(Alter))
            return entity;
        if (options.Has(AddConfig) && options.Has(AddConfigFile))
            throw new VerbException("Only one of --add-config or --add-config-file must be specified");
        if (!options.Has(AddConfig) && !options.Has(AddConfigFile) && !options.Has(DeleteConfig))
            throw new VerbException("At least one of --add-config, --add-config-file, or --delete-config must be specified with --alter");
        return entity.Types.Count == entity.Names.Count ? entity : throw new VerbException("An entity name must be specified for every entity type");
    }

    private void CheckTypes(ArgumentSet options, IReadOnlyList<string> types)
    {
        if (types.Distinct(StringComparer.Ordinal).Count() != types.Count)
            throw new VerbException(
                $"Duplicate entity type(s) specified: {string.Join(',', types.GroupBy(t => t).Where(g => g.Count() > 1).Select(g => g.Key))}"
            );
        foreach (var type in types)
        {
            if (!Types.Contains(type))
                throw new VerbException(
                    $"Invalid entity type {type}, the entity type must be one of {string.Join(", ", Types)} with a --bootstrap-server or "
                        + $"--bootstrap-controller argument"
                );
        }
        if (types.Count == 0)
            throw new VerbException("At least one entity type must be specified");
        if (types.Count > 1 && !types.Order(StringComparer.Ordinal).SequenceEqual(["clients", "users"]))
            throw new VerbException("Only 'users' and 'clients' entity types may be specified together");
        if (
            (options.Has(_entityName) || options.Has(_entityType) || options.Has(_entityDefault))
            && (_shortcuts.Any(s => options.Has(s.Option)) || _defaults.Any(d => options.Has(d.Option)))
        )
            throw new VerbException("--entity-{type,name,default} should not be used in conjunction with specific entity flags");
    }

    private void CheckNames(ArgumentSet options, ConfigsEntity entity)
    {
        var type = entity.Types[0];
        var hasName = entity.Names.Any(name => name.Length > 0);
        var hasDefault = entity.Names.Contains("");
        var canBeDefault = entity.Types.Any(t => t is "users" or "clients" or "brokers" or "ips");
        foreach (var name in entity.Names.Where(name => name.Length > 0))
        {
            if (type is "brokers" or "broker-loggers" && !int.TryParse(name, out _))
                throw new VerbException($"The entity name for {type} must be a valid integer broker id, but it is: {name}");
        }
        if (options.Has(Describe))
        {
            if (!canBeDefault && hasDefault)
                throw new VerbException($"--entity-default must not be specified with --describe of {string.Join(',', entity.Types)}");
            if (type == "broker-loggers" && !hasName)
                throw new VerbException($"An entity name must be specified with --describe of {type}");
            return;
        }
        if (canBeDefault ? !hasName && !hasDefault : !hasName)
            throw new VerbException(
                canBeDefault
                    ? "An entity-name or default entity must be specified with --alter of users, clients, brokers or ips"
                    : $"An entity name must be specified with --alter of {string.Join(',', entity.Types)}"
            );
    }

    private ConfigsEntity Entity(ArgumentSet options)
    {
        List<string> types = [.. options.ValuesOf(_entityType)];
        List<string> names = [];
        // Match names and defaults to types in command-line order.
        var named = new Queue<string>(options.ValuesOf(_entityName));
        foreach (var option in options.Given)
        {
            if (option == _entityDefault)
                names.Add("");
            else if (option == _entityName)
                names.Add(Named(option, named.Dequeue()));
        }
        foreach (var (option, type) in _shortcuts.Where(s => options.Has(s.Option)))
        {
            types.Add(type);
            names.Add(Named(option, options.Required(option)));
        }
        foreach (var (_, type) in _defaults.Where(d => options.Has(d.Option)))
        {
            types.Add(type);
            names.Add("");
        }
        return new ConfigsEntity(types, names);

        // An empty name often comes from an unset shell variable. Kafka would alter the default entity.
        string Named(Argument option, string name) =>
            name.Length > 0 || !options.Has(Alter)
                ? name
                : throw new VerbException($"{option.Names[0]} is empty; use {_entityDefault.Names[0]} to alter the default entity");
    }
}

/// <summary>The entity whose configuration is described or altered.</summary>
/// <param name="Types">Entity types: one, or users and clients together.</param>
/// <param name="Names">The specified entity names. An empty name denotes the default entity.</param>
internal sealed record ConfigsEntity(IReadOnlyList<string> Types, IReadOnlyList<string> Names);
