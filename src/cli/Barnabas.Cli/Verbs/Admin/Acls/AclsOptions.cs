using Barnabas.Cli.Framework.Arguments;
using Barnabas.Protocol.Acls;

namespace Barnabas.Cli.Verbs.Admin.Acls;

/// <summary>The options of kafka-acls.</summary>
internal sealed class AclsOptions
{
    private readonly Argument _topic;
    private readonly Argument _cluster;
    private readonly Argument _group;
    private readonly Argument _transactionalId;
    private readonly Argument _idempotent;
    private readonly Argument _delegationToken;
    private readonly Argument _userPrincipal;
    private readonly Argument _patternType;
    private readonly Argument _operation;
    private readonly Argument _allowPrincipal;
    private readonly Argument _denyPrincipal;
    private readonly Argument _allowHost;
    private readonly Argument _denyHost;
    private readonly Argument _producer;
    private readonly Argument _consumer;

    public AclsOptions()
    {
        var parser = Parser;
        BootstrapServer = parser.Value("--bootstrap-server", "The servers to connect to.", metavar: "HOST:PORT");
        BootstrapController = parser.Value("--bootstrap-controller", "The controllers to connect to.", metavar: "HOST:PORT");
        CommandConfig = parser.OptionalValue("--command-config", "Properties of the admin client.", metavar: "FILE");
        _topic = parser.Value("--topic", "The topic; '*' matches all topics.");
        _cluster = parser.Flag("--cluster", "The cluster.");
        _group = parser.Value("--group", "The group; '*' matches all groups.");
        _transactionalId = parser.Value("--transactional-id", "The transactional id; '*' matches all ids.", metavar: "VALUE");
        _idempotent = parser.Flag("--idempotent", "With --producer, include the ACLs for idempotent writes.");
        _delegationToken = parser.Value("--delegation-token", "The delegation token; '*' matches all tokens.", metavar: "VALUE");
        _userPrincipal = parser.Value("--user-principal", "The user for whom tokens are created or described.", metavar: "PRINCIPAL");
        _patternType = parser.Value(
            "--resource-pattern-type",
            "The resource pattern type: literal or prefixed. Filters also accept any and match.",
            defaultValue: "LITERAL",
            metavar: "VALUE"
        );
        Add = parser.Flag("--add", "Add ACLs.");
        Remove = parser.Flag("--remove", "Remove ACLs.");
        List = parser.Flag("--list", "List ACLs.");
        _operation = parser.Value("--operation", $"The operation: {string.Join(", ", Operations.Select(AclTexts.Operation))}.", defaultValue: "All");
        _allowPrincipal = parser.Value("--allow-principal", "The principal to allow, as User:name. User:* matches all users.", metavar: "PRINCIPAL");
        _denyPrincipal = parser.Value("--deny-principal", "The principal to deny, as User:name. Deny takes precedence over allow.", metavar: "PRINCIPAL");
        Principal = parser.OptionalValue("--principal", "With --list, show only this principal's ACLs.");
        _allowHost = parser.Value("--allow-host", "The host from which to allow access. Defaults to * (all hosts).", metavar: "HOST");
        _denyHost = parser.Value("--deny-host", "The host from which to deny access. Defaults to * (all hosts).", metavar: "HOST");
        _producer = parser.Flag("--producer", "Shorthand for the producer ACLs: WRITE, DESCRIBE and CREATE on the topic.");
        _consumer = parser.Flag("--consumer", "Shorthand for the consumer ACLs: READ and DESCRIBE on the topic, READ on the group.");
        Force = parser.Flag("--force", "Do not prompt for confirmation.");
    }

    public ArgumentParser Parser { get; } = new("This tool helps to manage acls on kafka.");

    public Argument BootstrapServer { get; }

    public Argument BootstrapController { get; }

    public Argument CommandConfig { get; }

    public Argument Add { get; }

    public Argument Remove { get; }

    public Argument List { get; }

    public Argument Principal { get; }

    public Argument Force { get; }

    private static IEnumerable<AclOperation> Operations => Enum.GetValues<AclOperation>().Where(operation => operation > AclOperation.Any);

    /// <summary>Rejects invalid option combinations with Kafka's error messages.</summary>
    public void Check(ArgumentSet options)
    {
        if (options.Has(BootstrapServer) && options.Has(BootstrapController))
            throw new OptionException("Only one of --bootstrap-server or --bootstrap-controller must be specified");
        if (!options.Has(BootstrapServer) && !options.Has(BootstrapController))
            throw new OptionException("One of --bootstrap-server or --bootstrap-controller must be specified");
        if (((Argument[])[Add, Remove, List]).Count(options.Has) != 1)
            throw new OptionException("Command must include exactly one action: --list, --add, --remove. ");
        options.Forbid(List, _producer, _consumer, _allowHost, _allowPrincipal, _denyHost, _denyPrincipal);
        options.Forbid(_producer, _operation, _denyPrincipal, _denyHost);
        options.Forbid(_consumer, _operation, _denyPrincipal, _denyHost);
        // Kafka ignores a host without its principal, and then grants access to all hosts or removes all principals' ACLs.
        foreach (var (host, principal) in ((Argument, Argument)[])[(_allowHost, _allowPrincipal), (_denyHost, _denyPrincipal)])
            if (options.Has(host) && !options.Has(principal))
                throw new OptionException($"{host.Names[0]} requires {principal.Names[0]}");
        // Kafka also ignores these filters without a principal, and removes all of the resource's ACLs.
        if (
            options.Has(Remove)
            && !options.Has(_allowPrincipal)
            && !options.Has(_denyPrincipal)
            && ((Argument[])[_operation, _producer, _consumer]).FirstOrDefault(options.Has) is { } narrower
        )
            throw new OptionException(
                $"{narrower.Names[0]} requires {_allowPrincipal.Names[0]} or {_denyPrincipal.Names[0]}; omit it to remove all ACLs for the resource"
            );
        if (options.Has(Principal) && !options.Has(List))
            throw new OptionException("The --principal option is only available if --list is set");
        if (options.Has(_producer) && !options.Has(_topic))
            throw new OptionException("With --producer you must specify a --topic");
        if (options.Has(_idempotent) && !options.Has(_producer))
            throw new OptionException("The --idempotent option is only available if --producer is set");
        if (
            options.Has(_consumer)
            && (!options.Has(_topic) || !options.Has(_group) || (!options.Has(_producer) && (options.Has(_cluster) || options.Has(_transactionalId))))
        )
            throw new OptionException(
                "With --consumer you must specify a --topic and a --group and no --cluster or --transactional-id option should be specified."
            );
    }

    /// <summary>The principals to filter by with --list.</summary>
    public IReadOnlyList<string> PrincipalsOf(ArgumentSet options) => Principals(options, Principal);

    /// <summary>The resources specified on the command line.</summary>
    public List<ResourceFilter> Resources(ArgumentSet options, bool isRequired)
    {
        var pattern = PatternOf(options);
        List<ResourceFilter> filters = [];
        Take(_topic, ResourceType.Topic);
        if (pattern == PatternType.Literal && (options.Has(_cluster) || options.Has(_idempotent)))
            filters.Add(ResourceFilter.Cluster);
        Take(_group, ResourceType.Group);
        Take(_transactionalId, ResourceType.TransactionalId);
        Take(_delegationToken, ResourceType.DelegationToken);
        Take(_userPrincipal, ResourceType.User);
        if (filters.Count == 0 && isRequired)
            throw new OptionException(
                "You must provide at least one resource: --topic <topic> or --cluster or --group <group> or --delegation-token <Delegation Token ID>"
            );
        return [.. filters.Distinct()];

        void Take(Argument option, ResourceType type)
        {
            if (options.Has(option))
                filters.AddRange(options.ValuesOf(option).Select(name => new ResourceFilter(type, name.Trim(), pattern)));
        }
    }

    /// <summary>The ACL entries to add or remove, by resource.</summary>
    public Dictionary<ResourceFilter, List<AclEntry>> Entries(ArgumentSet options)
    {
        var result = new Dictionary<ResourceFilter, List<AclEntry>>();
        var filters = Resources(options, isRequired: true);
        if (!options.Has(_producer) && !options.Has(_consumer))
        {
            var operations = options.ValuesOf(_operation).Select(AclTexts.ParseOperation).Distinct().ToArray();
            Put(filters, operations);
        }
        if (options.Has(_producer))
        {
            Put(filters.Where(f => f.Type == ResourceType.Topic), AclOperation.Write, AclOperation.Describe, AclOperation.Create);
            Put(filters.Where(f => f.Type == ResourceType.TransactionalId), AclOperation.Write, AclOperation.Describe);
            if (options.Has(_idempotent))
                Put([ResourceFilter.Cluster], AclOperation.IdempotentWrite);
        }
        if (options.Has(_consumer))
        {
            Put(filters.Where(f => f.Type == ResourceType.Topic), AclOperation.Read, AclOperation.Describe);
            Put(filters.Where(f => f.Type == ResourceType.Group), AclOperation.Read);
        }
        foreach (var (filter, entries) in result)
        {
            AclOperation[] valid = [.. AclOperations.Of(filter.Type), AclOperation.All];
            if (entries.Exists(entry => !valid.Contains(entry.Operation)))
                throw new OptionException(
                    $"ResourceType {AclNames.Type(filter.Type)} only supports operations {string.Join(", ", valid.Select(AclTexts.Operation))}"
                );
        }
        if (options.Has(Add))
            CheckAddition(options, result);
        return result;

        void Put(IEnumerable<ResourceFilter> resources, params AclOperation[] operations)
        {
            foreach (var resource in resources)
            {
                if (!result.TryGetValue(resource, out var entries))
                    result[resource] = entries = [];
                entries.AddRange(EntriesOf(options, operations).Where(entry => !entries.Contains(entry)).ToList());
            }
        }
    }

    private void CheckAddition(ArgumentSet options, Dictionary<ResourceFilter, List<AclEntry>> entries)
    {
        if (PatternOf(options) is not (PatternType.Literal or PatternType.Prefixed))
            throw new OptionException($"A '--resource-pattern-type' value of '{AclNames.Pattern(PatternOf(options))}' is not valid when adding acls.");
        if (entries.Values.Any(list => list.Count == 0))
            throw new OptionException("You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.");
        foreach (var (resource, list) in entries)
            AclInputValidator.Validate(resource, list);
    }

    private IEnumerable<AclEntry> EntriesOf(ArgumentSet options, AclOperation[] operations)
    {
        return Side(_allowPrincipal, _allowHost, AclPermissionType.Allow).Concat(Side(_denyPrincipal, _denyHost, AclPermissionType.Deny));

        IEnumerable<AclEntry> Side(Argument principals, Argument hosts, AclPermissionType permission) =>
            from principal in Principals(options, principals)
            from operation in operations
            from host in options.Has(hosts) ? options.ValuesOf(hosts).Select(text => text.Trim()) : [AclBinding.Wildcard]
            select new AclEntry(principal, host, operation, permission);
    }

    private PatternType PatternOf(ArgumentSet options)
    {
        var text = options.Required(_patternType);
        var pattern = AclNames.ParsePattern(text);
        return pattern != PatternType.Unknown ? pattern : throw new OptionException($"Cannot parse argument '{text}' of option {_patternType.Name}");
    }

    private static List<string> Principals(ArgumentSet options, Argument option) =>
        !options.Has(option)
            ? []
            :
            [
                .. options
                    .ValuesOf(option)
                    .Select(text =>
                        KafkaPrincipal.TryParse(text.Trim())?.ToString()
                        ?? throw new OptionException($"expected a string in format principalType:principalName but got {text.Trim()}")
                    )
                    .Distinct(),
            ];
}
