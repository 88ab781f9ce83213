using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Framework.Connections;
using Barnabas.Cli.Verbs.Clients.ConsoleConsumer;
using Barnabas.Cli.Verbs.Clients.DeadLetters;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Schemas;
using Barnabas.Connect.Sql;
using Barnabas.Connect.Sql.AdHoc;
using Barnabas.Operations.Probing;

namespace Barnabas.Cli.Verbs.Clients.Query;

/// <summary>barnabas query: runs a SELECT statement on topics.</summary>
internal sealed class QueryVerb : Verb
{
    private const string EraseLine = "\r\e[K";
    private const int BrokenPipe = 32;

    private readonly ArgumentParser _parser = new(
        "barnabas query",
        "Runs a SELECT statement in SQLite's dialect on the committed records that topics hold now. A topic is a table. Its columns are the fields of the "
            + "values, and _key, _headers, _partition, _offset, _timestamp and _value."
    )
    {
        HelpStatus = 0,
    };

    private readonly Argument _sql;
    private readonly ConnectionOptions _connection;
    private readonly Argument _since;
    private readonly Argument _until;
    private readonly Argument _columns;
    private readonly Argument _registry;
    private readonly Argument _timeout;
    private readonly Argument _csv;
    private readonly Argument _json;

    public QueryVerb()
    {
        _sql = _parser.Positional("SQL", "The statement, such as 'SELECT device, avg(temp) FROM readings GROUP BY device'.");
        _connection = new ConnectionOptions(_parser);
        _since = _parser.Value("--since", $"Read only records with this or a later timestamp: {TimeRange.Notations}.", metavar: "TIME");
        _until = _parser.Value("--until", "Read only records with an earlier timestamp.", metavar: "TIME");
        _columns = _parser.Value("--columns", "Types to use instead of the inferred ones, such as 'device TEXT, temp REAL'.", metavar: "LIST");
        _registry = _connection.AddRegistry();
        _timeout = _parser.Value("--timeout", "The time limit of the statement, after the records are read.", defaultValue: "5m", metavar: "DURATION");
        _csv = _parser.Flag("--csv", "Print CSV instead of a table.");
        _json = _parser.Flag("--json", "Print one JSON object per row, each on its own line.");
        _parser.OneOf(required: false, _csv, _json);
    }

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var call = _parser.ParseOrHelp(arguments);
        var timeout = TimeRange.ParseDuration(call.Required(_timeout)) ?? throw _parser.Error($"argument {_timeout}: must be a duration such as 30s or 1h");
        var times = TimeRangeReader.Parse(context, call.ValueOf(_since), call.ValueOf(_until));
        var showsProgress = context.StallWarningDelay is not null && !Console.IsErrorRedirected && Environment.GetEnvironmentVariable("TERM") is not "dumb";
        var shown = "";
        var options = new QueryOptions(call.Required(_sql), times, call.ValueOf(_columns) ?? "", timeout, (topic, share) =>
            Show($"Reading {topic}: {(int)(share * 100)}%")
        );

        using var registry = _connection.RegistryOf(call, _registry) is { } properties ? new RegistryReader(properties) : null;
        var settings = _connection.ClientPropertiesOf(call);
        var environment = ToolEnvironment.Of(context);
        await using var admin = new AdminClient(AdminClientOptions.Parse(settings), environment);
        settings.TryAdd("fetch.max.bytes", $"{8 * 1024 * 1024}");
        try
        {
            await using var query = new TopicQuery(options, admin, ConsumerOptions.Parse(settings), registry, environment);
            var rows = await query.StartAsync(context.Stop);
            Show("Running the query");
            var first = rows.Next();
            Show("");
            var printer = new RowPrinter(context.Out, rows.Columns);
            Action<IEnumerable<object?[]>> print =
                call.Has(_json) ? printer.PrintJson
                : call.Has(_csv) ? printer.PrintCsv
                : printer.PrintTable;
            print(Enumerate(first, rows.Next));
            await context.Out.FlushAsync();
            query.Warnings.ForEach(warning => context.Error.WriteLine($"Warning: {DeadLetterTable.Printable(warning)}"));
            return 0;
        }
        catch (Exception error) when (error is QueryException or DependencyException)
        {
            throw new VerbException(DeadLetterTable.Printable(error.Message), error);
        }
        catch (IOException error) when (error.HResult == BrokenPipe)
        {
            // A reader such as head has what it needs.
            return 0;
        }
        finally
        {
            Show("");
        }

        void Show(string progress)
        {
            if (showsProgress && progress != shown)
                context.Error.Write(EraseLine + (shown = progress));
        }
    }

    private static IEnumerable<object?[]> Enumerate(object?[]? first, Func<object?[]?> next)
    {
        for (var row = first; row is not null; row = next())
            yield return row;
    }
}
