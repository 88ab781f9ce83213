using System.Text.RegularExpressions;
using Barnabas.Cli.Framework;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs;

/// <summary>
/// Shell completion. <c>barnabas completion bash|zsh|fish</c> prints a script, which calls <c>barnabas completion words ...</c> to get the candidate commands
/// or options.
/// </summary>
internal sealed partial class CompletionVerb : Verb
{
    // The scripts invoke the first word of the command line, so they work from any install location.
    private const string Bash = """
        _barnabas() {
          local words
          words=$("${COMP_WORDS[0]/#\~/$HOME}" completion words "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
          COMPREPLY=($(compgen -W "$words" -- "${COMP_WORDS[COMP_CWORD]}"))
        }
        complete -o default -F _barnabas barnabas

        """;

    private const string Zsh = """
        #compdef barnabas
        _barnabas() {
          local -a words_
          words_=(${(f)"$(${~words[1]} completion words ${words[2,CURRENT]} 2>/dev/null)"})
          compadd -a words_ || _files
        }
        compdef _barnabas barnabas

        """;

    private const string Fish = """
        complete -c barnabas -f -a '(eval (commandline -opc)[1] completion words (commandline -opc)[2..-1] (commandline -ct) 2>/dev/null)'

        """;

    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(1);

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        if (arguments.Count > 1 && arguments[0] != "words")
            throw new VerbException($"Found non argument parameters: {string.Join(", ", arguments.Skip(1))}");
        switch (arguments.Count > 0 ? arguments[0] : "")
        {
            case "bash":
                context.Out.Write(Bash);
                return 0;
            case "zsh":
                context.Out.Write(Zsh);
                return 0;
            case "fish":
                context.Out.Write(Fish);
                return 0;
            case "words":
                foreach (var word in await CandidatesAsync(context, [.. arguments.Skip(1)]))
                    context.Out.WriteLine(word);
                return 0;
            default:
                throw new VerbException("usage: barnabas completion bash|zsh|fish    (load it with: source <(barnabas completion bash))");
        }
    }

    private static async Task<IEnumerable<string>> CandidatesAsync(VerbContext context, IReadOnlyList<string> words)
    {
        if (words.Count <= 1)
            return VerbCatalog.Entries.Select(entry => entry.Name).Where(name => name.StartsWith(words.Count == 0 ? "" : words[0], StringComparison.Ordinal));
        if (!VerbCatalog.TryFind(words[0], out var verb))
            return [];
        if (words.Count == 2 && verb.Commands is { } named)
            return named.Where(name => name.StartsWith(words[1], StringComparison.Ordinal));
        if (NamedKind(verb, words) is { } kind)
            return await NamesAsync(context, words, kind);
        // Extract subcommands and options from the help text. Each subcommand has its own help.
        var command = words.Skip(1).SkipLast(1).FirstOrDefault(word => !word.StartsWith('-'));
        var help = command is null ? "" : await HelpAsync(context, [verb.Name, command, "--help"]);
        if (!OptionPattern().IsMatch(help))
            help = await HelpAsync(context, [verb.Name, "--help"]);
        var commands = command is null && SubcommandPattern().Match(help) is { Success: true } found ? found.Groups[1].Value.Split(',') : [];
        return OptionPattern()
            .Matches(help)
            .Select(m => m.Value)
            .Concat(commands)
            .Concat(command is null ? ExtraCommands.Of(verb, words[0]).Select(extra => extra.Name) : [])
            .Distinct(StringComparer.Ordinal)
            .Where(option => option.StartsWith(words[^1], StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);
    }

    /// <summary>The kind of name being completed: "topic", "group", or null for anything else.</summary>
    private static string? NamedKind(VerbEntry verb, IReadOnlyList<string> words) =>
        words[^2] switch
        {
            "--topic" => "topic",
            "--group" => "group",
            "topic" or "group" when verb.Name == "explain" && words.Count == 3 && !words[^1].StartsWith('-') => words[^2],
            // As in: topics describe orders
            var before when words.Count == 3 && !before.StartsWith('-') && !words[^1].StartsWith('-') && verb.Subject is "topic" or "group" => verb.Subject,
            _ => null,
        };

    private static async Task<IEnumerable<string>> NamesAsync(VerbContext context, IReadOnlyList<string> words, string kind)
    {
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(context.Stop);
            limit.CancelAfter(LookupTimeout);
            var address = PositionalArguments.BrokerOf(words);
            var options =
                address is null && context.ConnectionFilePath is { } file
                    ? ToolClients.AdminOptions(null, file)
                    : new AdminClientOptions { BootstrapServers = [.. (address ?? LocalNode.DefaultAddress).Split(',')] };
            await using var admin = new AdminClient(
                options with
                {
                    RequestTimeout = LookupTimeout,
                    ApiTimeout = LookupTimeout,
                },
                ClientEnvironment.ForProgram()
            );
            var names =
                kind == "topic"
                    ? (await admin.ListTopicsAsync(cancellationToken: limit.Token)).Select(topic => topic.Name)
                    : (await admin.ListGroupsAsync([], [], cancellationToken: limit.Token)).Select(group => group.GroupId);
            return names.Where(name => name.StartsWith(words[^1], StringComparison.Ordinal)).Order(StringComparer.Ordinal);
        }
        catch (Exception error) when (error is KafkaException or ConfigException or HostException or OperationCanceledException)
        {
            // If the broker is unreachable, offer no completions and print no error.
            return [];
        }
    }

    private static async Task<string> HelpAsync(VerbContext context, string[] call)
    {
        using var help = new StringWriter();
        var quiet = new VerbContext
        {
            Input = Stream.Null,
            Out = help,
            OutputStream = Stream.Null,
            Error = help,
            Home = context.Home,
            LogDirectory = context.LogDirectory,
            IsTerminal = false,
            Stop = context.Stop,
        };
        await VerbRunner.RunAsync(quiet, call);
        return help.ToString();
    }

    // A dot can be part of a name (--consumer.config), but a trailing dot ends a sentence. A trailing hyphen marks a prefix.
    [GeneratedRegex(@"(?<![\w-])--[a-z][a-z0-9]*(?:[.-][a-z0-9]+)*(?![\w-]|\.\w)")]
    private static partial Regex OptionPattern();

    [GeneratedRegex(@"\{([a-z-]+(?:,[a-z-]+)*)\}")]
    private static partial Regex SubcommandPattern();
}
