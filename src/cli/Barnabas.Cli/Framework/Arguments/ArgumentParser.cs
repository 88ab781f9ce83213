using Barnabas.Cli.Framework.Connections;

namespace Barnabas.Cli.Framework.Arguments;

/// <summary>
/// Declares the options and subcommands of a command, and parses its arguments. An option's names are separated by slashes: <c>--config/-c</c>.
/// </summary>
internal sealed class ArgumentParser
{
    private readonly List<Argument> _arguments = [];
    private readonly List<ArgumentParser> _commands = [];
    private readonly List<ArgumentGroup> _groups = [];

    /// <summary>Creates the parser of a command with a usage line, in the <see cref="Dialect.Argparse"/> dialect.</summary>
    public ArgumentParser(string program, string description)
        : this(program, description, Dialect.Argparse) { }

    /// <summary>Creates the parser of a command that has only options, in the <see cref="Dialect.Jopt"/> dialect.</summary>
    public ArgumentParser(string description)
        : this("", description, Dialect.Jopt) => Version("--version", "Print the version.");

    private ArgumentParser(string program, string description, Dialect dialect)
    {
        (Program, Name, Description, Dialect) = (program, program, description, dialect);
        Add(ArgumentKind.Help, "--help/-h", "Print this help.");
    }

    public Dialect Dialect { get; }

    /// <summary>The program name shown in usage.</summary>
    public string Program { get; }

    /// <summary>The introductory help text. May be empty.</summary>
    public string Description { get; }

    /// <summary>The subcommand's name, or the program's.</summary>
    public string Name { get; private init; }

    /// <summary>The subcommand's summary in the top-level help.</summary>
    public string Summary { get; private init; } = "";

    /// <summary>The parent parser, if this parser is for a subcommand.</summary>
    public ArgumentParser? Parent { get; private init; }

    /// <summary>The exit code after printing help. It is 1 in most of Kafka's tools.</summary>
    public int HelpStatus { get; init; } = 1;

    /// <summary>A hint appended to the error for an unexpected positional argument.</summary>
    public string? PositionalArgumentHint { get; init; }

    public IReadOnlyList<Argument> Arguments => _arguments;

    public IReadOnlyList<ArgumentParser> Commands => _commands;

    public IReadOnlyList<ArgumentGroup> Groups => _groups;

    /// <summary>The option added by <see cref="WithJson"/> and the actions that accept it, or null.</summary>
    public (Argument Option, Argument[] Actions)? Json { get; private set; }

    /// <summary>Adds a subcommand.</summary>
    public ArgumentParser Command(string name, string summary, string description = "")
    {
        var command = new ArgumentParser(Program, description)
        {
            Name = name,
            Summary = summary,
            Parent = this,
            HelpStatus = HelpStatus,
        };
        _commands.Add(command);
        return command;
    }

    /// <summary>Adds an option with one value.</summary>
    public Argument Value(
        string names,
        string help,
        bool required = false,
        string? defaultValue = null,
        ArgumentType type = ArgumentType.Text,
        string? metavar = null
    ) => Add(ArgumentKind.Value, names, help, metavar, required, defaultValue, type);

    /// <summary>Adds an option whose value may be left out.</summary>
    public Argument OptionalValue(string names, string help, string? defaultValue = null, string? metavar = null) =>
        Add(ArgumentKind.OptionalValue, names, help, metavar, defaultValue: defaultValue);

    /// <summary>Adds a repeatable option that takes one value per occurrence.</summary>
    public Argument Repeated(string names, string help, bool required = false, string? metavar = null) =>
        Add(ArgumentKind.Repeated, names, help, metavar, required);

    /// <summary>Adds an option that consumes all values up to the next option.</summary>
    public Argument Many(string names, string help, bool required = false, string? metavar = null) => Add(ArgumentKind.Many, names, help, metavar, required);

    /// <summary>Adds an option without a value.</summary>
    public Argument Flag(string names, string help) => Add(ArgumentKind.Flag, names, help);

    /// <summary>Adds an option that prints the version and exits.</summary>
    public void Version(string names, string help) => Add(ArgumentKind.Version, names, help);

    /// <summary>Adds positional arguments. Unless a usage text is given, the usage shows them as an optional list.</summary>
    public Argument Positional(string name, string help, string? usage = null) => Add(ArgumentKind.Positional, name, help, usage);

    /// <summary>Adds the <c>--json</c> option, which needs one of the actions, if any are given. See <see cref="ArgumentSet.IsJsonRequested"/>.</summary>
    public ArgumentParser WithJson(params Argument[] actions)
    {
        Json = (Flag("--json", "Print JSON, one object per row. Not available in Apache Kafka."), actions);
        return this;
    }

    /// <summary>Marks options as mutually exclusive, optionally requiring one of them.</summary>
    public void OneOf(bool required, params Argument[] arguments) => _groups.Add(new ArgumentGroup(required, arguments));

    /// <summary>Parses arguments, and completes the connection options from the <see cref="ConnectionFile"/>.</summary>
    /// <exception cref="VerbException">The arguments are invalid.</exception>
    /// <exception cref="UsageException">Help or the version was requested.</exception>
    public ArgumentSet Parse(IReadOnlyList<string> arguments) => new ArgumentReader(this, arguments).Read();

    /// <summary>Like <see cref="Parse"/>, but prints help if there are no arguments.</summary>
    public ArgumentSet ParseOrHelp(IReadOnlyList<string> arguments)
    {
        // Some tools, such as kafka-get-offsets, need only an address.
        if (arguments.Count > 0 || (Dialect == Dialect.Jopt && ConnectionFile.Current is not null))
            return Parse(arguments);
        throw Help(Dialect == Dialect.Jopt ? HelpStatus : 0);
    }

    /// <summary>Creates the exception that prints the help and exits with a code.</summary>
    public UsageException Help(int status) => new(ArgumentPage.Help(this), status, toStandardError: Dialect == Dialect.Jopt);

    /// <summary>Creates a parsing error in this parser's dialect.</summary>
    public VerbException Error(string reason, string? hint = null) =>
        Dialect == Dialect.Jopt
            ? new OptionException(reason) { Hint = hint }
            : new ArgumentError(reason, $"{ArgumentPage.Usage(this)}{Program}: error: {reason}\n") { Hint = hint };

    private Argument Add(
        ArgumentKind kind,
        string names,
        string help,
        string? metavar = null,
        bool required = false,
        string? defaultValue = null,
        ArgumentType type = ArgumentType.Text
    )
    {
        var argument = new Argument
        {
            Names = names.Split('/'),
            Kind = kind,
            Dialect = Dialect,
            Help = help,
            Metavar = metavar,
            IsRequired = required,
            Default = defaultValue,
            Type = type,
        };
        _arguments.Add(argument);
        return argument;
    }
}
