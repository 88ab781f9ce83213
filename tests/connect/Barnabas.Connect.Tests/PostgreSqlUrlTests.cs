using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Barnabas.Configuration;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Jdbc.Source;
using Npgsql;

namespace Barnabas.Connect.Tests;

/// <summary>Tests that connection URLs map to Npgsql settings with the semantics of the PostgreSQL JDBC driver.</summary>
public sealed class PostgreSqlUrlTests
{
    [Fact]
    public void Defaults_for_GSS_encryption_read_buffer_and_command_timeout_can_be_overridden()
    {
        var usual = Parse("jdbc:postgresql://db:5433/shop").ConnectionString;
        Assert.Contains("Host=db;Port=5433;Database=shop;", usual, StringComparison.Ordinal);
        Assert.Contains("GSS Encryption Mode=Disable", usual, StringComparison.Ordinal);
        Assert.Contains("Read Buffer Size=65536", usual, StringComparison.Ordinal);
        Assert.Contains("Command Timeout=0", usual, StringComparison.Ordinal);
        Assert.Contains("GSS Encryption Mode=Require", Parse("jdbc:postgresql://db/shop?gssEncMode=require").ConnectionString, StringComparison.Ordinal);
        Assert.Contains("Read Buffer Size=9000", Parse("Host=db;Read Buffer Size=9000").ConnectionString, StringComparison.Ordinal);
        Assert.Contains("Command Timeout=7", Parse("Host=db;Command Timeout=7").ConnectionString, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("//db/shop", "Host=db;Port=5432;Database=shop")]
    [InlineData("//db:6000/", "Host=db;Port=6000")]
    [InlineData("shop", "Host=localhost;Database=shop")]
    [InlineData("//[::1]:6000/shop", "Host=::1;Port=6000;Database=shop")]
    [InlineData("//a:1,b,[::2]:3/my%20shop", "Host=a:1,b:5432,[::2]:3;Database=my shop")]
    [InlineData("//db/shop?user=ann&password=a%2Bb%26c", "Username=ann;Password=a+b&c")]
    [InlineData(
        "//db/?currentSchema=a,b&ApplicationName=x&options=-c%20statement_timeout=5min",
        "Search Path=a,b;Application Name=x;Options=-c statement_timeout=5min"
    )]
    [InlineData("//db/?loginTimeout=20&connectTimeout=30&socketTimeout=40&tcpKeepAlive=true", "Timeout=20;Command Timeout=40;TCP Keepalive=True")]
    [InlineData("//a,b/?targetServerType=primary&loadBalanceHosts=true", "Target Session Attributes=primary;Load Balance Hosts=True")]
    [InlineData("//a,b/?targetServerType=preferSlave", "Target Session Attributes=prefer-standby")]
    [InlineData("//a/?targetServerType=secondary", "Host=a:5432,a:5432;Target Session Attributes=standby")]
    [InlineData("//db/?sslmode=disable", "SSL Mode=Disable")]
    [InlineData("//db/?sslmode=allow", "SSL Mode=Allow")]
    [InlineData("//db/?sslmode=require&sslrootcert=nowhere", "SSL Mode=Require")]
    [InlineData("//db/?ssl=false", "SSL Mode=Prefer")]
    [InlineData("//db/?ssl=true&sslmode=require", "SSL Mode=Require")]
    [InlineData("//db/?ssl=true&sslfactory=org.postgresql.ssl.NonValidatingFactory", "SSL Mode=Require")]
    [InlineData("//db/?prepareThreshold=0&reWriteBatchedInserts=true&stringtype=unspecified", "Host=db")]
    public void URL_parameters_match_the_PostgreSQL_JDBC_driver(string url, string expected)
    {
        var address = Parse("jdbc:postgresql:" + url);
        var (actual, wanted) = (new NpgsqlConnectionStringBuilder(address.ConnectionString), new NpgsqlConnectionStringBuilder(expected));
        Assert.All(expected.Split(';').Select(pair => pair.Split('=')[0]), key => Assert.Equal(wanted[key], actual[key]));
        Assert.Empty(address.Remarks);
    }

    [Theory]
    [InlineData("ssl=true")]
    [InlineData("ssl")]
    [InlineData("sslmode=verify-full")]
    public void Verified_connections_trust_the_configured_root_certificate(string parameter)
    {
        var authority = Path.GetTempFileName();
        try
        {
            var builder = new NpgsqlConnectionStringBuilder(Parse($"jdbc:postgresql://db/?{parameter}&sslrootcert={authority}").ConnectionString);
            Assert.Equal((SslMode.VerifyFull, authority), (builder.SslMode, builder.RootCertificate));
        }
        finally
        {
            System.IO.File.Delete(authority);
        }
    }

    [Theory]
    [InlineData("?ssl=true&sslrootcert=/no/such.crt", "/no/such.crt does not exist")]
    [InlineData("?sslmode=verify-ca&sslrootcert=/no/such.crt", "/no/such.crt does not exist")]
    [InlineData("?sslmode=on", "sslmode is not valid: it must be one of disable, allow, prefer")]
    [InlineData("?sslmode=0", "sslmode is not valid")]
    [InlineData("?sslcert=/no/such.crt", "/no/such.crt does not exist")]
    [InlineData("?sslfactory=com.example.Mine", "com.example.Mine is a Java class")]
    [InlineData("?socketFactory=com.google.cloud.sql.postgres.SocketFactory", "socketFactory is not supported")]
    [InlineData("?connectTimeout=soon", "connectTimeout is not valid")]
    [InlineData("?targetServerType=any%20", "targetServerType is not valid")]
    public void Invalid_or_unsupported_parameters_are_rejected_with_their_name(string parameters, string reason)
    {
        var error = Assert.Throws<ConfigException>(() => Parse("jdbc:postgresql://db/shop" + parameters));
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void URL_parameters_take_precedence_over_connection_properties()
    {
        var builder = new NpgsqlConnectionStringBuilder(
            Parse("jdbc:postgresql://db/shop?ApplicationName=url", ("ApplicationName", "beside"), ("sslmode", "require")).ConnectionString
        );
        Assert.Equal(("url", SslMode.Require), (builder.ApplicationName, builder.SslMode));
        var configs = new Dictionary<string, string>
        {
            ["connection.url"] = "jdbc:postgresql://db/shop",
            ["connection.sslmode"] = "verify-full",
            ["connection.sslrootcert"] = "/no/such.crt",
            ["mode"] = "bulk",
            ["topic.prefix"] = "",
        };
        Assert.Contains(
            "/no/such.crt does not exist",
            Assert.Throws<ConfigException>(() => DialectCatalog.Create(new JdbcSourceConfig(configs).Values)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_password_in_the_URL_user_info_is_rejected_without_revealing_it()
    {
        var error = Assert.Throws<ConfigException>(() => Parse("jdbc:postgresql://ann:secret@db/shop"));
        Assert.Contains("connection.password", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("sslMode", "sslmode")]
    [InlineData("curentSchema", "currentSchema")]
    public void An_unknown_parameter_is_reported_with_a_suggestion(string unknown, string nearest) =>
        Assert.Equal(
            [$"The connection parameter {unknown} is unknown and has no effect. Did you mean {nearest}?"],
            Parse($"jdbc:postgresql://db/?{unknown}=x").Remarks
        );

    // The key formats that the JDBC driver accepts, selected by file extension.
    [Theory]
    [InlineData("client.pk8", "")]
    [InlineData("client.pk8", "&sslpassword=secret")]
    [InlineData("client.key", "")]
    [InlineData("client.key", "&sslpassword=secret")]
    [InlineData("client.p12", "&sslpassword=secret")]
    public void A_client_certificate_is_loaded_with_its_private_key(string file, string parameters)
    {
        var folder = Directory.CreateTempSubdirectory("barnabas-tls-").FullName;
        try
        {
            using var key = TestCertificates.SharedKey();
            using var certificate = new CertificateRequest("CN=ann", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1).CreateSelfSigned(
                DateTimeOffset.UnixEpoch,
                DateTimeOffset.UnixEpoch.AddYears(100)
            );
            var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1000);
            var isOpen = parameters.Length == 0;
            System.IO.File.WriteAllText(Path.Combine(folder, "client.crt"), certificate.ExportCertificatePem());
            System.IO.File.WriteAllBytes(
                Path.Combine(folder, file),
                Path.GetExtension(file) switch
                {
                    ".pk8" => isOpen ? key.ExportPkcs8PrivateKey() : key.ExportEncryptedPkcs8PrivateKey("secret", encryption),
                    ".key" => Encoding.ASCII.GetBytes(isOpen ? key.ExportPkcs8PrivateKeyPem() : key.ExportEncryptedPkcs8PrivateKeyPem("secret", encryption)),
                    _ => certificate.Export(X509ContentType.Pkcs12, "secret"),
                }
            );
            var options = new SslClientAuthenticationOptions();
            Parse($"jdbc:postgresql://db/?sslcert={folder}/client.crt&sslkey={folder}/{file}{parameters}").Tls!.Configure(options);
            Assert.Equal("CN=ann", options.ClientCertificateContext!.TargetCertificate.Subject);
            Assert.True(options.ClientCertificateContext.TargetCertificate.HasPrivateKey);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static PostgreSqlAddress Parse(string url, params (string, string)[] more) => PostgreSqlUrl.Parse(url, null, null, more);
}
