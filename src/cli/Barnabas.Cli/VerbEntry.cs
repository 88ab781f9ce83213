using Barnabas.Cli.Framework;

namespace Barnabas.Cli;

/// <summary>Describes a CLI command.</summary>
/// <param name="Name">The command name.</param>
/// <param name="Script">The launcher script in <c>bin</c>, or null.</param>
/// <param name="Summary">A short description for help.</param>
/// <param name="Create">Creates the command.</param>
/// <param name="Subject">
/// The option that receives the second positional argument (<c>barnabas topics describe orders</c>). Empty if only the action is positional; null if the
/// positional shorthand is not supported.
/// </param>
/// <param name="Commands">The subcommand names, or null.</param>
/// <param name="BrokerPrecedesSubcommand">
/// For commands without the positional shorthand, whether --bootstrap-server precedes the subcommand. Null if the option is not supported.
/// </param>
/// <param name="SpecifiesBrokers">Tests whether the arguments specify brokers in a command-specific way. May be null.</param>
/// <param name="Extras">The subcommands that the Kafka tool does not have, or null. See <see cref="ExtraCommands"/>.</param>
internal sealed record VerbEntry(
    string Name,
    string? Script,
    string Summary,
    Func<Verb> Create,
    string? Subject = null,
    IReadOnlyList<string>? Commands = null,
    bool? BrokerPrecedesSubcommand = null,
    Predicate<IReadOnlyList<string>>? SpecifiesBrokers = null,
    IReadOnlyList<VerbEntry>? Extras = null
)
{
    /// <summary>Whether the command accepts --bootstrap-server.</summary>
    public bool HasBroker => Subject is not null || BrokerPrecedesSubcommand is not null;

    /// <summary>Whether the command uses the file of BARNABAS_COMMAND_CONFIG. A server does not.</summary>
    public bool IsClientTool { get; init; } = Subject is not null || BrokerPrecedesSubcommand is not null;
}
