using System.Data.Common;
using Barnabas.Connect.Cdc.MySql.Binlog;
using Barnabas.Connect.Jdbc.Dialects;
using MySqlConnector;

namespace Barnabas.Connect.Cdc.MySql;

/// <summary>Checks the server's settings and the user's privileges. Each problem comes with the SQL that fixes it.</summary>
internal static class MySqlChecks
{
    private const string Managed = "On a managed server, use the service's parameters instead.";
    private const int MinRetentionHours = 24;

    private static readonly (string Name, string Value)[] Required = [("binlog_format", "ROW"), ("binlog_row_image", "FULL"), ("binlog_row_value_options", "")];

    /// <summary>Returns the statement that sets a global variable.</summary>
    public static string Set(MySqlDatabase database, string name, string value) =>
        database.IsMariaDb ? $"SET GLOBAL {name} = '{value}'; and add {name}={value} to the server's option file." : $"SET PERSIST {name} = '{value}';";

    public static async Task<List<string>> FindProblemsAsync(
        MySqlDatabase database,
        CdcConfig config,
        CaptureStatus status,
        CancellationToken cancellationToken
    )
    {
        if (database.Variables["log_bin"] != "ON")
            return
            [
                "The binlog is disabled. Add log_bin, binlog_format=ROW and server_id=1 to the server's option file, and restart it. On a managed server, enable backups.",
            ];
        List<string> problems =
        [
            .. from setting in Required
            let actual = database.Variables.GetValueOrDefault(setting.Name, setting.Value)
            where actual != setting.Value
            select $"{setting.Name} is {actual}. Run: {Set(database, setting.Name, setting.Value)} {Managed}",
        ];
        var account = (await database.Sql.ValueAsync("SELECT CURRENT_USER()", cancellationToken))!;
        var at = account.LastIndexOf('@');
        var user = $"{MySqlText.Literal(account[..at])}@{MySqlText.Literal(account[(at + 1)..])}";
        try
        {
            var (end, _) = await database.ReadEndAsync(cancellationToken);
            await using var dump = await BinlogDump.StartAsync(database.Login, end with { Offset = BinlogPosition.Start }, null, 0, false, cancellationToken);
            await dump.ReadAsync(cancellationToken);
        }
        catch (DbException error) when (error is MySqlException { Number: 1227 } or BinlogServerException { Number: 1227 or 1045 })
        {
            problems.Add($"The user may not read the binlog. Run: GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO {user};");
        }

        // The catalog hides the tables on which the user has no privilege.
        var captured = (await database.ListTablesAsync(cancellationToken)).Where(config.IsCaptured).Select(table => table.Namespace).Distinct().ToList();
        var isEmpty = captured.Count == 0;
        if (problems.Count == 0 && config.Snapshot.Streams)
        {
            if (await FindUnloggedChangesAsync(database, captured, cancellationToken) is { } unlogged)
                problems.Add(unlogged);
            status.SetWarning("retention", await FindShortRetentionAsync(database, cancellationToken));
        }
        status.SetWarning(
            "filters",
            isEmpty ? $"No table matched the filters at the start. table.include.list needs the form database.table, and {user} needs SELECT on them." : null
        );
        return problems;
    }

    private static async Task<string?> FindShortRetentionAsync(MySqlDatabase database, CancellationToken cancellationToken)
    {
        const string Problem = "The server keeps its binlog for less than a day, so a long snapshot or a pause can lose the connector's position. Run: ";
        if (await ReadRdsRetentionAsync(database, cancellationToken) is [[var hours]])
            return Number(hours) < MinRetentionHours ? $"{Problem}CALL mysql.rds_set_configuration('binlog retention hours', 168);" : null;

        // Zero means no limit.
        var isInSeconds = database.Variables.TryGetValue("binlog_expire_logs_seconds", out var seconds);
        var retention = isInSeconds ? Number(seconds) / 3600 : Number(database.Variables.GetValueOrDefault("expire_logs_days")) * 24;
        return retention is > 0 and < MinRetentionHours && database.Variables.GetValueOrDefault("binlog_expire_logs_auto_purge") != "OFF"
            ? $"{Problem}SET {(database.IsMariaDb ? "GLOBAL" : "PERSIST")} {(isInSeconds ? "binlog_expire_logs_seconds = 604800" : "expire_logs_days = 7")}; {Managed}"
            : null;

        static double Number(string? text) => double.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0;
    }

    // Amazon RDS and Aurora ignore the server's variables, and keep no binlog if this setting is null.
    private static async Task<List<string?[]>> ReadRdsRetentionAsync(MySqlDatabase database, CancellationToken cancellationToken)
    {
        try
        {
            return await database.Sql.QueryAsync("SELECT value FROM mysql.rds_configuration WHERE name = 'binlog retention hours'", cancellationToken);
        }
        catch (DbException error) when (database.IsPermanent(error))
        {
            // Other servers lack the table.
            return [];
        }
    }

    private static async Task<string?> FindUnloggedChangesAsync(MySqlDatabase database, List<string> captured, CancellationToken cancellationToken)
    {
        if (await database.FindUnloggedAsync(captured, cancellationToken) is { Count: > 0 } unlogged)
        {
            return $"The server does not log the changes of these captured databases: {string.Join(", ", unlogged)}. "
                + "Add them to database.exclude.list, or change binlog-do-db or binlog-ignore-db in its option file and restart it.";
        }

        // The setting is off by default in MariaDB.
        var setting = database.Variables.ContainsKey("log_replica_updates") ? "log_replica_updates" : "log_slave_updates";
        return database.Variables.GetValueOrDefault(setting) == "OFF" && await IsReplicaAsync(database, cancellationToken)
            ? $"The server does not log the changes that it replicates. Connect to the primary, or add {setting}=ON to the option file and restart the server."
            : null;
    }

    // MySQL 8 has no status variable. Its statement needs REPLICATION CLIENT, and got another name together with the setting.
    private static async Task<bool> IsReplicaAsync(MySqlDatabase database, CancellationToken cancellationToken)
    {
        if (database.IsMariaDb)
            return await database.Sql.QueryAsync("SHOW GLOBAL STATUS LIKE 'Slave_running'", cancellationToken) is [[_, "ON"]];
        var statement = database.Variables.ContainsKey("log_replica_updates") ? "SHOW REPLICA STATUS" : "SHOW SLAVE STATUS";

        // The first column is the state of the thread that receives the primary's binlog, and is empty if that is stopped.
        return (await database.Sql.QueryAsync(statement, cancellationToken)).Exists(channel => channel[0] is { Length: > 0 });
    }
}
