using Barnabas.Cli.Framework.Connections;
using Barnabas.Cli.Verbs.Server;
using Barnabas.Configuration;
using Barnabas.Metadata.Formatting;
using Barnabas.Operations;
using Barnabas.Protocol;
using Barnabas.Server;
using Barnabas.Server.Jvm;

namespace Barnabas.Cli.Framework;

/// <summary>Dispatches a command and converts any failure to a one-line message, a hint and an exit code.</summary>
internal static class VerbRunner
{
    public static async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        try
        {
            return await DispatchAsync(context, arguments);
        }
        catch (UsageException usage)
        {
            await FlushAsync(context);
            (usage.ToStandardError ? context.Error : context.Out).Write(usage.Message + ExtraCommands.Help(arguments));
            context.WriteHint(usage.Hint ?? Hints.For(FailureCauses.Find(usage)));
            return usage.ExitCode;
        }
        catch (Exception error) when (Environment.GetEnvironmentVariable("BARNABAS_TRACE") is not "1")
        {
            return await ReportAsync(context, arguments, error);
        }
        finally
        {
            await FlushAsync(context);
        }
    }

    private static async Task<int> DispatchAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        if (arguments.Count == 0)
            throw new UsageException(VerbHelp.Text(), 1, toStandardError: true);
        if (arguments[0] is "--help" or "-h" or "help")
            throw new UsageException(VerbHelp.Text(), 0, toStandardError: false);
        if (arguments[0] is "--version")
        {
            context.Out.WriteLine(Versions.Text);
            return 0;
        }

        if (arguments[0] == InstallerVerb.Name)
            return await new InstallerVerb().RunAsync(context, [.. arguments.Skip(1)]);
        if (!VerbCatalog.TryFind(arguments[0], out var entry))
            throw new VerbException(
                $"barnabas: unknown command "
                    + $"{arguments[0]}{(VerbCatalog.Nearest(arguments[0]) is { } near ? $"; did you mean {near}?" : "; see barnabas --help")}"
            );
        // These commands open no connection that the options could protect, and a node must remain stoppable.
        if (entry.Name is not ("stop" or "server-stop" or "zookeeper-server-stop" or "completion" or "dump-log" or "metadata-shell" or "storage"))
            JvmSecurityProperties.Check(JvmOptions.Current);
        var rest = arguments.Skip(1).ToList();
        var connectionFile = entry.IsClientTool ? context.ConnectionFilePath : null;
        entry = ExtraCommands.Take(ExtraCommands.Of(entry, arguments[0]), rest) ?? entry;
        ConnectionFile.Current = connectionFile is null ? null : new ConnectionFile(connectionFile, entry.Name, context.Error);
        if (!arguments[0].StartsWith("kafka-", StringComparison.Ordinal))
        {
            PositionalArguments.Translate(entry, rest);
            if (entry.HasBroker && PositionalArguments.BrokerOf(rest) is { } address && LocalNode.IsLocalAddress(address))
                context.Node = new LocalNode(context, address);
        }
        var verb = entry.Create().RunAsync(context, rest);
        var status = await (context.Node is { } node ? await Task.WhenAny(verb, node.Missing) : verb);
        if (status == 0)
            context.Listing?.WriteTo(context.Out);
        return status;
    }

    private static async Task<int> ReportAsync(VerbContext context, IReadOnlyList<string> arguments, Exception error)
    {
        if (error is AggregateException { InnerExceptions.Count: 1 } aggregate)
            error = aggregate.InnerExceptions[0];
        await FlushAsync(context);
        var (line, status) = error switch
        {
            VerbException verb => (verb.Message, verb.ExitCode),
            OperationCanceledException when context.Stop.IsCancellationRequested => ("", 130),
            ConfigException invalid when ConfigFile.FindSourceOf(invalid, [.. arguments, context.ConnectionFilePath ?? ""]) is { } file => (
                $"{file}: {invalid.Message}",
                1
            ),
            HostException or OperationException or KafkaException or ConfigException or FormatterException or TimeoutException => (error.Message, 1),
            UnauthorizedAccessException or IOException => (error.Message, 1),
            _ => ($"{error.GetType().Name}: {error.Message} (set BARNABAS_TRACE=1 for a stack trace)", 1),
        };
        if (line.Length > 0)
            context.Error.WriteLine(line.ReplaceLineEndings(" ").TrimEnd());
        context.WriteHint((error as VerbException)?.Hint ?? Hints.For(error));
        return status;
    }

    private static async Task FlushAsync(VerbContext context)
    {
        try
        {
            await context.Out.FlushAsync();
        }
        catch (IOException)
        {
            // The output pipe is closed, so the error cannot be reported.
        }
    }
}
