using Barnabas.Configuration;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Jdbc.Sink;
using Barnabas.Connect.Jdbc.Source;
using Barnabas.Connect.Sdk;
using MySqlConnector;

namespace Barnabas.Connect.Jdbc.Tests;

public sealed class MySqlUrlTests
{
    [Theory]
    [InlineData("jdbc:mysql://db/shop", MySqlSslMode.Preferred)]
    [InlineData("jdbc:mysql://db/shop?useSSL=false", MySqlSslMode.None)]
    [InlineData("jdbc:mysql://db/shop?useSSL=true", MySqlSslMode.Required)]
    [InlineData("jdbc:mysql://db/shop?requireSSL=true", MySqlSslMode.Required)]
    [InlineData("jdbc:mysql://db/shop?useSSL=true&verifyServerCertificate=true", MySqlSslMode.VerifyCA)]
    [InlineData("jdbc:mysql://db/shop?useSSL=false&sslmode=verify_identity", MySqlSslMode.VerifyFull)]
    [InlineData("jdbc:mariadb://db/shop?useSsl=true", MySqlSslMode.VerifyFull)]
    [InlineData("jdbc:mariadb://db/shop?useSsl=true&disableSslHostnameVerification=true", MySqlSslMode.VerifyCA)]
    [InlineData("jdbc:mariadb://db/shop?useSsl=true&trustServerCertificate=true", MySqlSslMode.Required)]
    [InlineData("jdbc:mariadb://db/shop?sslMode=verify-ca", MySqlSslMode.VerifyCA)]
    public void TLS_parameters_select_a_mode_at_least_as_strict_as_the_Java_driver(string url, MySqlSslMode mode) =>
        Assert.Equal(mode, Parse(url).Options.Tls.Mode);

    [Fact]
    public void A_parameter_that_contradicts_a_setting_is_rejected()
    {
        var settings = new DialectSettings
        {
            Url = "jdbc:mysql://db/shop?sslmode=PREFERRED",
            DriverProperties = new Dictionary<string, string> { ["sslMode"] = "VERIFY_IDENTITY" },
        };
        Assert.Contains("different value", Assert.Throws<ConfigException>(() => MySqlUrl.Parse(settings)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Hosts_credentials_and_database_are_parsed()
    {
        var url = Parse("jdbc:mysql://ann:p%40ss+@a,[::1]:3307/my%20shop");
        Assert.Equal([("a", 3306), ("::1", 3307)], url.Hosts);
        Assert.Equal(("ann", "p@ss+", "my shop"), (url.Options.User, url.Options.Password, url.Database));
    }

    [Fact]
    public void Tuning_parameters_are_accepted_and_ineffective_ones_are_reported()
    {
        Assert.Empty(Parse("jdbc:mysql://db/a?useCursorFetch=true&rewriteBatchedStatements=true&characterEncoding=UTF-8&tinyInt1isBit=false").Options.Remarks);
        foreach (var parameter in (string[])["serverTimezone=Asia/Seoul", "characterEncoding=euckr", "allowLoadLocalInfile=true", "typo=1", "trustStore=/a"])
            Assert.Single(Parse("jdbc:mysql://db/a?" + parameter).Options.Remarks);
    }

    [Theory]
    [InlineData("db/shop?password=hunter2&sslMode=REQUIERD", "sslMode must be")]
    [InlineData("db/shop?password=hunter2&useSSL=ture", "useSSL must be")]
    [InlineData("db/shop?password=hunter2&useSSL=false&requireSSL=true", "contradicts")]
    [InlineData("db/shop?password=hunter2&ssl=true", "parameter ssl is not supported")]
    [InlineData("db/shop?password=hunter2&socketFactory=a.B", "socketFactory")]
    [InlineData("db/shop?password=hunter2&tlsVersions=TLSv1", "TLSv1.2")]
    [InlineData("db/shop?password=hunter2&padCharsWithSpace=true", "padCharsWithSpace")]
    [InlineData("db/shop?password=a&hunter2", "name=value")]
    [InlineData("db/shop&password=hunter2", "expected jdbc:mysql:")]
    [InlineData("db:3306;password=hunter2", "expected jdbc:mysql:")]
    [InlineData("ann:hunter2/x@db/shop", "expected jdbc:mysql:")]
    [InlineData("(host=db,password=hunter2)/shop", "expected jdbc:mysql:")]
    public void Validation_rejects_a_URL_without_showing_its_password(string address, string expected)
    {
        var config = new Dictionary<string, string>
        {
            ["connection.url"] = "jdbc:mysql://" + address,
            ["mode"] = "bulk",
            ["topic.prefix"] = "p",
        };
        foreach (var connector in (Connector[])[new JdbcSinkConnector(), new JdbcSourceConnector()])
        {
            var error = connector.ValidateTogether(config)["connection.url"];
            Assert.Contains(expected, error, StringComparison.Ordinal);
            Assert.DoesNotContain("hunter2", error, StringComparison.Ordinal);
        }
    }

    private static MySqlUrl Parse(string url) => MySqlUrl.Parse(new DialectSettings { Url = url });
}
