using Barnabas.Configuration.JavaText;
using Barnabas.Configuration.Security;
using Barnabas.Tests.Support;

namespace Barnabas.Configuration.Tests.Security;

public sealed class PrincipalRuleTests
{
    [Fact]
    public void Ssl_mapping_rules_yield_the_same_names_as_Apache_Kafka() =>
        GoldenPrincipals.Compare("Security/golden/ssl-rules.txt", row => Result(row, () => new SslPrincipalMapper(row[0]).Map));

    [Fact]
    public void Kerberos_rules_yield_the_same_names_as_Apache_Kafka() =>
        GoldenPrincipals.Compare("Security/golden/kerberos-rules.txt", row =>
            Result(row, () => new KerberosShortNamer("R.COM", [row[0], "DEFAULT"]).ShortName)
        );

    [Fact]
    public void Case_conversion_matches_Java() => GoldenPrincipals.Compare("Security/golden/case.txt", row =>
        {
            Assert.Equal(row[1], JavaCase.Apply("L", row[0]));
            return JavaCase.Apply("U", row[0]);
        });

    [Theory]
    [InlineData("RULE:^CN=(?<user>[^,]+),OU=(.*)$/${user}.$1.$2/", "CN=alice,OU=people", "alice.alice.people")]
    [InlineData(@"RULE:^CN=([^,]+),OU=(services)$/$2\/$1/", "CN=billing,OU=services", "services/billing")]
    [InlineData(@"RULE:^CN=(\w+)$/$1/,DEFAULT", "CN=\u00E9", "CN=\u00E9")]
    [InlineData("RULE:^CN=(?:a++)?(a.*)$/$1/,DEFAULT", "CN=ab", "ab")]
    [InlineData("RULE:^CN=admin$/admin/,DEFAULT", "CN=admin\n", "CN=admin\n")]
    [InlineData("RULE:(?i)^CN=kafka$/kafka/,DEFAULT", "CN=\u212Aafka", "CN=\u212Aafka")]
    public void Ssl_mapping_rules_use_Java_semantics(string rules, string subject, string name) =>
        Assert.Equal(name, new SslPrincipalMapper(rules).Map(subject));

    [Theory]
    [InlineData(@"RULE:(?x)CN=(.*)/$1/", "(?x)")]
    [InlineData(@"RULE:(?U)CN=(\w*)/$1/", "(?U)")]
    [InlineData(@"RULE:CN=(\p{IsHangul}*)/$1/", "IsHangul")]
    [InlineData(@"RULE:CN=(\X*)/$1/", @"\X")]
    [InlineData(@"RULE:CN=(?'user'.*)/$1/", "dangling")]
    [InlineData(@"RULE:CN=(.*/$1/", "unclosed group")]
    [InlineData(@"RULE:CN=(.*)/${user}/", "no group with name")]
    [InlineData(@"RULE:CN=.*/$1/", "no group 1")]
    public void Untranslatable_or_invalid_rules_are_rejected_at_startup(string rules, string reason)
    {
        var error = Assert.Throws<ConfigException>(() => new SslPrincipalMapper(rules));
        Assert.Contains("ssl.principal.mapping.rules: ", error.Message);
        Assert.Contains(reason, error.Message.Split("rules: ")[1]);
    }

    private static string Result(string[] row, Func<Func<string, string>> parse)
    {
        Func<string, string>? map = null;
        try
        {
            map = parse();
            return "=" + map(row[1]);
        }
        catch (ConfigException e)
        {
            // Java finds a reference to a missing group only when the rule matches a client.
            return map is null && e.Message.Contains(": no group", StringComparison.Ordinal) ? row[2] : "!";
        }
    }
}
