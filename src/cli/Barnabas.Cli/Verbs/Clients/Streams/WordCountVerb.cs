using System.Text.RegularExpressions;
using Barnabas.Cli.Framework;
using Barnabas.Server.Jvm;
using Barnabas.Streams;

namespace Barnabas.Cli.Verbs.Clients.Streams;

/// <summary>WordCountDemo from the Kafka Streams quickstart. Counts the words in streams-plaintext-input and writes to streams-wordcount-output.</summary>
internal sealed partial class WordCountVerb : Verb
{
    private const string Usage =
        "USAGE: kafka-run-class.sh org.apache.kafka.streams.examples.wordcount.WordCountDemo [FILE]    FILE has properties such as bootstrap.servers.\n";

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        if (arguments.Count > 1 || arguments.Any(argument => argument.StartsWith('-')))
            throw new UsageException(Usage, arguments is ["--help"] ? 0 : 1, toStandardError: arguments is not ["--help"]);
        var properties = ToolClients.LoadProperties(arguments.FirstOrDefault());
        var builder = new StreamsBuilder();
        builder
            .Stream<string?, string?>("streams-plaintext-input")
            .FlatMapValues<string?>(line => line is null ? [] : SplitWords(line))
            .GroupBy((_, word) => word)
            .Count()
            .ToStream()
            .To("streams-wordcount-output");
        await using var streams = new KafkaStreams(builder.Build(), OptionsOf(properties), ToolEnvironment.Of(context));
        await streams.RunAsync(context.Stop);
        return 0;
    }

    private static StreamsOptions OptionsOf(Dictionary<string, string> properties)
    {
        properties.TryAdd("application.id", "streams-wordcount");
        properties.TryAdd("bootstrap.servers", "localhost:9092");
        // Disable caching so that every update is emitted immediately.
        properties.TryAdd("statestore.cache.max.bytes", "0");
        // Serde properties refer to Java classes.
        foreach (var serde in properties.Keys.Where(name => name.Contains("serde", StringComparison.Ordinal)).ToList())
            properties.Remove(serde);
        return StreamsOptions.Parse(LoginFile.Complete(properties));
    }

    // As in Java's String.split, drop trailing empty strings but keep a leading one.
    private static IEnumerable<string> SplitWords(string line)
    {
        var words = NonWordCharacters().Split(line.ToLowerInvariant()).ToList();
        while (words.Count > 1 && words[^1].Length == 0)
            words.RemoveAt(words.Count - 1);
        return words;
    }

    [GeneratedRegex("[^a-zA-Z0-9_]+")]
    private static partial Regex NonWordCharacters();
}
