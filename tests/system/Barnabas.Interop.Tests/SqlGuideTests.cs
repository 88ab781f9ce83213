using System.Text;
using System.Text.RegularExpressions;

namespace Barnabas.Interop.Tests;

/// <summary>Runs docs/sql.md unchanged, in namespaces that have their own ports and end all servers with the script.</summary>
public sealed partial class SqlGuideTests
{
    private const string Prelude = """
        set -e
        cd "$1"
        ip link set lo up
        ln -s "$2/bin" "$2/config" "$2/samples" .
        export LOG_DIR=$1/logs XDG_STATE_HOME=$1/state PGHOST=$1/pg
        unset http_proxy HTTP_PROXY
        # Repeats a command until it prints the expected text.
        expect() {
          while [ $SECONDS -lt 120 ]; do actual=$(timeout 30 bash -c "$1" 2>stderr) || true; [ "$actual" != "$2" ] || return 0; sleep 0.2; done
          echo "$1 printed: $actual"; cat stderr; curl -s 'localhost:8083/connectors?expand=status'; exit 1
        }
        chmod 755 . && install -d -o postgres pg
        postgresql=$(ls -d /usr/lib/postgresql/*/bin | tail -1)
        runuser -u postgres -- $postgresql/initdb -N -D pg/data --auth-host=scram-sha-256 --auth-local=peer
        runuser -u postgres -- $postgresql/pg_ctl -D pg/data -l pg/log -o "-k $PGHOST -c fsync=off" start
        /usr/sbin/mosquitto &
        """;

    [Fact]
    public async Task The_guide_stores_averages_in_PostgreSQL_and_publishes_alerts()
    {
        Assert.SkipUnless(Directory.Exists("/usr/lib/postgresql"), "postgresql is not installed");
        Assert.SkipUnless(File.Exists("/usr/sbin/mosquitto") && Command.IsInstalled("mosquitto_pub"), "mosquitto is not installed");
        Assert.SkipUnless(Environment.UserName == "root", "creating a network namespace requires root");
        using var folder = new DataFolder();
        var script = new StringBuilder(Prelude).AppendLine();
        var blocks = Block().Matches(await File.ReadAllTextAsync(Path.Combine(Distribution.Checkout, "docs", "sql.md")));
        Assert.Equal(3, blocks.Count(block => block.Groups["kind"].Value == "console"));
        foreach (var (kind, text) in blocks.Select(block => (block.Groups["kind"].Value, block.Groups["text"].Value)))
        {
            var lines = text.Split('\n', 2);
            if (kind is "properties" or "yaml")
            {
                var file = kind == "yaml" ? "topics.yaml" : $"{lines[0]["name=".Length..]}.properties";
                Assert.Equal(text + "\n", await File.ReadAllTextAsync(Path.Combine(Distribution.Checkout, "samples", "plant", file)));
                continue;
            }
            if (text.StartsWith("mosquitto_pub", StringComparison.Ordinal))
                script.AppendLine("""expect "curl -s localhost:8083/connectors/collect/status | grep -v waits_for | grep -o RUNNING | wc -l" 2""");
            script.AppendLine(kind == "sh" ? text : $"expect {Quote(lines[0]["$ ".Length..])} {Quote(lines[1])}");
        }

        script.AppendLine("""expect "bin/barnabas apply samples/plant --dry-run | tail -1" 'No changes.'""");
        string[] isolation = ["--net", "--pid", "--fork", "--kill-child", "--mount-proc"];
        var result = await Command.RunAsync(
            "unshare",
            [.. isolation, "bash", "-c", $"{script}", "guide", folder.Path, Distribution.Barnabas.Home],
            timeout: TimeSpan.FromMinutes(3)
        );

        Assert.True(result.ExitCode == 0, result.Output + result.Error);
    }

    private static string Quote(string text) => $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    [GeneratedRegex(@"^```(?<kind>sh|yaml|properties|console)\n(?<text>.*?)\n```$", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Block();
}
