using Barnabas.Cli.Framework.Connections;
using Barnabas.Configuration;
using Barnabas.Server;

namespace Barnabas.Cli.Framework.Arguments;

/// <summary>
/// Reads one command line. Accepts <c>--name value</c> and <c>--name=value</c> in any order, and <c>--</c> ends the options. An argument that the command does
/// not declare is an error, because ignoring it would run only part of the intended command.
/// </summary>
internal sealed class ArgumentReader(ArgumentParser root, IReadOnlyList<string> arguments)
{
    private readonly ArgumentSet _result = new();
    private readonly Queue<string> _rest = new(arguments);
    private readonly List<string> _stray = [];

    // The parser of the program, followed by that of the subcommand.
    private readonly List<ArgumentParser> _parsers = [root];

    private ArgumentParser Parser => _parsers[^1];

    private bool IsJopt => Parser.Dialect == Dialect.Jopt;

    private bool IsValueNext => _rest.TryPeek(out var next) && !IsOption(next);

    public ArgumentSet Read()
    {
        var acceptsOptions = true;
        while (_rest.TryDequeue(out var text))
        {
            if (acceptsOptions && text == "--")
                acceptsOptions = false;
            else if (acceptsOptions && IsOption(text))
                ReadOption(text);
            else
                ReadWord(text);
        }

        if (_stray.Count > 0)
            throw Parser.Error(
                $"Found non argument parameters: {string.Join(", ", _stray)}{LookalikeCharacters.Explain(_stray)}{Parser.PositionalArgumentHint}"
            );
        if (Parser.Commands.Count > 0)
            throw Parser.Error("too few arguments");
        ConnectionFile.Current?.Complete(_parsers, _result);
        foreach (var parser in Enumerable.Reverse(_parsers))
            CheckRequired(parser);
        if (Parser.Json is var (json, actions) && _result.Has(json))
        {
            if (actions.Length > 0 && !actions.Any(_result.Has))
                throw Parser.Error($"Option \"{json}\" can only be used with one of these: {string.Join<Argument>(", ", actions)}");
            _result.IsJsonRequested = true;
        }
        return _result;
    }

    // A negative number is a value.
    private static bool IsOption(string text) => text.Length > 1 && text[0] == '-' && text.AsSpan(1).ContainsAnyExceptInRange('0', '9');

    private void ReadWord(string text)
    {
        if (Parser.Commands.Count > 0)
            _parsers.Add(_result.Command = FindCommand(text));
        else if (Parser.Arguments.FirstOrDefault(argument => argument.Kind == ArgumentKind.Positional) is { } positional)
            _result.Add(positional, text);
        else if (IsJopt)
            _stray.Add(text);
        else
            throw Parser.Error($"unrecognized arguments: '{text}'{LookalikeCharacters.Explain(text)}");
    }

    private void ReadOption(string text)
    {
        var (option, value) = FindOption(text);
        foreach (var group in Parser.Groups.Where(group => group.Arguments.Contains(option)))
            if (group.Arguments.FirstOrDefault(other => other != option && _result.Has(other)) is { } other)
                throw Parser.Error($"argument {option}: not allowed with argument {other}");
        if (option.IsSwitch && value is not null)
            throw Parser.Error(IsJopt ? $"Option {option.Name} takes no argument" : $"argument {option}: ignored explicit argument '{value}'");
        if (option.Kind == ArgumentKind.Help)
            throw Parser.Help(Parser.HelpStatus);
        if (option.Kind == ArgumentKind.Version)
            throw new UsageException(Versions.Text + "\n", 0, toStandardError: false);

        var needsValue = !option.IsSwitch && option.Kind != ArgumentKind.OptionalValue;
        if (value is null && !option.IsSwitch && (IsValueNext || (IsJopt && needsValue && _rest.Count > 0)))
            value = _rest.Dequeue();
        if (value is null && needsValue)
            throw Parser.Error(
                IsJopt
                    ? $"Option {option.Name} requires an argument"
                    : $"argument {option}: expected {(option.Kind == ArgumentKind.Many ? "at least " : "")}one argument"
            );
        if (value is not null && option.Type.Validate(value) is { } reason)
            throw Parser.Error($"argument {option}: {reason}");
        _result.Add(option, value);
        while (option.Kind == ArgumentKind.Many && IsValueNext)
            _result.Add(option, _rest.Dequeue());
    }

    private (Argument Option, string? Value) FindOption(string text)
    {
        var (name, value) = text.Split('=', 2) is [var before, var after] ? (before, after) : (text, null);
        var options = Parser
            .Arguments.Where(argument => argument.Kind != ArgumentKind.Positional)
            .SelectMany(argument => argument.Names, KeyValuePair.Create)
            .ToDictionary(pair => pair.Value, pair => pair.Key);
        if (options.TryGetValue(name, out var option) || (IsJopt && options.TryGetValue("-" + name, out option)))
            return (option, value);
        if (!IsJopt && options.TryGetValue(text[..2], out option))
            return (option, text[2..]);
        if (!IsJopt && name.Length > 2 && Expand(name, options.Keys, "option") is { } full)
            return (options[full], value);

        var (bare, known) = (name.TrimStart('-'), options.Keys.Where(key => key.Length > 2).Select(key => key.TrimStart('-')).ToList());
        throw Parser
            .Error(
                IsJopt
                    ? $"{bare} is not a recognized option{LookalikeCharacters.Explain(bare)}"
                    : $"unrecognized arguments: '{text}'{LookalikeCharacters.Explain(text)}",
                Hints.RenamedOption(bare, known) ?? (UnknownKeys.Nearest(bare, known) is { } nearest ? $"Did you mean --{nearest}?" : null)
            )
            .Because(!IsJopt && bare.StartsWith("zookeeper", StringComparison.Ordinal) ? FailureCause.ZooKeeperOption : null);
    }

    private ArgumentParser FindCommand(string text)
    {
        var commands = Parser.Commands.ToDictionary(command => command.Name);
        if ((commands.ContainsKey(text) ? text : Expand(text, commands.Keys, "command")) is { } name)
            return commands[name];
        throw Parser.Error(
            $"invalid choice: '{text}' (choose from {string.Join(", ", commands.Keys.Select(key => $"'{key}'"))}){LookalikeCharacters.Explain(text)}",
            UnknownKeys.Nearest(text, commands.Keys) is { } nearest ? $"Did you mean {nearest}?" : null
        );
    }

    /// <summary>Returns the only name that starts with the abbreviation, or null if none does.</summary>
    private string? Expand(string abbreviation, IEnumerable<string> names, string kind)
    {
        var matches = names.Where(name => name.StartsWith(abbreviation, StringComparison.Ordinal)).Order(StringComparer.Ordinal).ToList();
        return matches.Count > 1 ? throw Parser.Error($"ambiguous {kind}: {abbreviation} could match {string.Join(", ", matches)}") : matches.FirstOrDefault();
    }

    private void CheckRequired(ArgumentParser parser)
    {
        if (parser.Arguments.Where(argument => argument.IsRequired && !_result.Has(argument)).ToList() is [var first, ..] missing)
            throw parser.Error(
                IsJopt ? $"Missing required option(s) [{string.Join(", ", missing.Select(option => option.Name))}]" : $"argument {first} is required"
            );
        if (parser.Groups.FirstOrDefault(group => group.IsRequired && !group.Arguments.Any(_result.Has)) is { } unset)
            throw parser.Error($"one of the arguments {string.Join(' ', unset.Arguments)} is required");
    }
}
