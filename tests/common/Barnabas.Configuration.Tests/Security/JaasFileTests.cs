using Barnabas.Configuration.Security;

namespace Barnabas.Configuration.Tests.Security;

public sealed class JaasFileTests
{
    private const string Plain = "org.apache.kafka.common.security.plain.PlainLoginModule";

    [Theory]
    [InlineData("\"${ops.password}\"", "s3cret")]
    [InlineData("\"a${ops.password}b${ops.password}\"", "as3cretbs3cret")]
    [InlineData("\"${{ops.password}}\"", "${{ops.password}}")]
    [InlineData("\"a${b\"", "a${b")]
    [InlineData("\"\"", "")]
    [InlineData("\";\"", ";")]
    [InlineData(@"""a\tb\101\477\q\\""", "a\tbA'7q\\")]
    [InlineData("word/* comment */", "word")]
    public void Option_values_are_read_as_in_Java(string text, string value) => Assert.Equal(value, Parse($"A {{ M required p={text}; }};")["A"][0]["p"]);

    [Fact]
    public void A_slash_expands_to_the_directory_separator() => Assert.Equal(Path.Combine("a", "b"), Parse("A { M required p=\"a${/}b\"; };")["A"][0]["p"]);

    [Theory]
    [InlineData("A { M required p=\"marker${undefined}\"; };")]
    [InlineData("A { M required p=\"${empty}\"; };")]
    [InlineData("A { M required p=${ops.password}; };")]
    [InlineData("A { M required p=\"marker\n q=\"; };")]
    [InlineData("A { M required p=x;marker y; };")]
    [InlineData("A { M required p=;; };")]
    [InlineData("A { M required; }; A { M required; };")]
    public void Malformed_files_are_rejected_without_showing_a_value(string text) =>
        Assert.DoesNotContain("marker", Assert.Throws<ConfigException>(() => Parse(text)).Message, StringComparison.Ordinal);

    [Fact]
    public void ParseSingle_does_not_expand_property_placeholders() => Assert.Equal("a${b}", JaasConfig.ParseSingle("k", "M required p=\"a${b}\";")["p"]);

    [Fact]
    public void Users_of_several_PLAIN_modules_are_merged_and_survive_ToText()
    {
        var entries = Parse($"A {{ {Plain} required user_a=first; {Plain} optional user_a=second \"user_b c\"=\"x\\ny\"; }};")["A"];
        var login = JaasConfig.ParseSingle("k", LoginModules.ToText(LoginModules.Select("A", entries, "PLAIN")!));
        Assert.Equal(("first", "x\ny"), (login["user_a"], login["user_b c"]));
    }

    [Theory]
    [InlineData(null, null, true)]
    [InlineData(null, "x, " + Plain, false)]
    [InlineData("x", null, false)]
    [InlineData(Plain, Plain, true)]
    public void The_allow_list_takes_precedence_over_the_deny_list(string? allowed, string? disallowed, bool isAllowed)
    {
        var entry = new JaasEntry(Plain, new Dictionary<string, string>());
        Assert.Equal(isAllowed, Record.Exception(() => new LoginModulePolicy(allowed, disallowed).Check(entry)) is null);
    }

    private static IReadOnlyDictionary<string, IReadOnlyList<JaasEntry>> Parse(string text) => JaasConfig.ParseFile("jaas.conf", text, name => name switch
            {
                "ops.password" => "s3cret",
                "empty" => "",
                _ => null,
            });
}
