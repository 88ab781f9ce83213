using Barnabas.Cli.Framework.Arguments;
using Barnabas.Trogdor;

namespace Barnabas.Cli.Verbs.Diagnostics.Trogdor.Rest;

/// <summary>The argument parser of a command-line client. Each subcommand has <c>--target</c>, and each query has <c>--json</c>.</summary>
internal sealed class ClientParser(string role, int examplePort)
{
    private readonly ArgumentParser _root = new($"trogdor-{role}-client", $"The Trogdor {role} client.") { HelpStatus = 0 };

    public ArgumentParser Command(string name, string summary, bool isQuery = false)
    {
        var command = _root.Command(name, summary);
        command.Value("--target/-t", $"A colon-separated host and port pair. For example, example.com:{examplePort}", required: true);
        if (isQuery)
            command.Flag("--json", "Show the full response as JSON.");
        return command;
    }

    public ClientCall Parse(IReadOnlyList<string> arguments) => new(_root.Parse(arguments));
}

/// <summary>Looks up the options of the selected subcommand by their long names.</summary>
internal sealed class ClientCall(ArgumentSet arguments)
{
    public string Command => arguments.Command!.Name;

    public string Target => Value("--target");

    public bool Has(string option) => arguments.Command!.Arguments.Any(argument => argument.Names[0] == option && arguments.Has(argument));

    public string Value(string option) => arguments.Required(Find(option));

    public long Number(string option) => arguments.LongOf(Find(option));

    public IReadOnlyList<string> Values(string option) => arguments.ValuesOf(Find(option));

    private Argument Find(string option) => arguments.Command!.Arguments.First(argument => argument.Names[0] == option);
}
