using Barnabas.Connect.Jdbc.Dialects;
using Npgsql;

namespace Barnabas.Connect.Tests;

/// <summary>The JDBC connector must not ignore revocation checks that the operator enabled.</summary>
public sealed class PostgreSqlRevocationTests
{
    [Fact]
    public void Revocation_checking_is_rejected_if_the_connection_verifies_the_server_certificate()
    {
        var settings = new PostgreSqlTlsSettings
        {
            ChecksRevocation = true,
            IsRequested = true,
            Factory = "org.postgresql.ssl.DefaultJavaSSLFactory",
        };

        var error = Assert.Throws<FormatException>(() => PostgreSqlTls.Apply(settings, []));

        Assert.Contains("com.sun.net.ssl.checkRevocation", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Revocation_checking_is_ignored_if_the_connection_does_not_verify_the_server_certificate()
    {
        var builder = new NpgsqlConnectionStringBuilder();

        PostgreSqlTls.Apply(new PostgreSqlTlsSettings { ChecksRevocation = true, Mode = SslMode.Require }, builder);

        Assert.Equal(SslMode.Require, builder.SslMode);
    }
}
