using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Connect.Jdbc.Dialects;
using MySqlConnector;

namespace Barnabas.Connect.Cdc.MySql.Binlog;

/// <summary>Opens an authenticated connection for the binlog, which MySqlConnector cannot read. It follows the same settings as query connections.</summary>
internal sealed class BinlogLogin(MySqlUrl url, TimeProvider time)
{
    private const int Tls = 0x800;

    // Long passwords, protocol 4.1, secure authentication and authentication plugins.
    private const int Capabilities = 0x1 | 0x200 | 0x8000 | 0x80000;
    private const byte Utf8mb4 = 45;
    private const int NonceBytes = 20;
    private const int MaxExchanges = 8;
    private const string NativePlugin = "mysql_native_password";
    private const string CachingPlugin = "caching_sha2_password";

    private readonly MySqlOptions _options = url.Options;
    private readonly byte[] _password = Encoding.UTF8.GetBytes(url.Options.Password);

    public async Task<PacketConnection> ConnectAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(Math.Max(1, _options.ConnectTimeoutSeconds)), time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(url.Hosts[0].Name, url.Hosts[0].Port, either.Token);
            var connection = new PacketConnection(new NetworkStream(socket, ownsSocket: true));
            await LogInAsync(connection, either.Token);
            return connection;
        }
        catch (Exception error)
        {
            socket.Dispose();
            if (MySqlTls.ExplainHandshakeFailure(error) is { } explained)
                throw explained;
            throw;
        }
    }

    private static (bool HasTls, byte[] Nonce, string Plugin) ReadGreeting(ReadOnlySpan<byte> payload)
    {
        var reader = new BinlogReader(payload);
        (_, _, _) = (reader.ReadByte(), reader.ReadTerminated(), reader.ReadLittle(4));
        var start = reader.Take(9)[..8];
        var capabilities = reader.ReadLittle(2);
        reader.Take(5);
        var nonceLength = reader.Take(11)[0];
        return ((capabilities & Tls) != 0, [.. start, .. reader.Take(Math.Max(13, nonceLength - 8))[..(NonceBytes - 8)]], reader.ReadTerminated());
    }

    private static (string Plugin, byte[] Nonce) ReadSwitch(ReadOnlySpan<byte> payload)
    {
        var reader = new BinlogReader(payload[1..]);
        return (reader.ReadTerminated(), reader.Rest[..Math.Min(NonceBytes, reader.Rest.Length)].ToArray());
    }

    private static byte[] Xor(byte[] data, byte[] mask) => [.. data.Select((value, index) => (byte)(value ^ mask[index % mask.Length]))];

    private async Task LogInAsync(PacketConnection connection, CancellationToken cancellationToken)
    {
        var (hasTls, nonce, plugin) = ReadGreeting((await connection.ReceiveAsync(cancellationToken)).Span);
        var isEncrypted = hasTls && _options.Tls.Mode != MySqlSslMode.None;
        if (!hasTls && _options.Tls.Mode is not (MySqlSslMode.None or MySqlSslMode.Preferred))
            throw new IOException("The server does not support TLS");
        byte[] header = [.. BinlogDump.Little(Capabilities | (isEncrypted ? Tls : 0), 4), .. BinlogDump.Little(1 << 30, 4), Utf8mb4, .. new byte[23]];
        if (isEncrypted)
        {
            await connection.SendAsync(header, isCommand: false, cancellationToken);
            var tls = new SslStream(connection.Stream);
            connection.Stream = tls;
            await tls.AuthenticateAsClientAsync(_options.Tls.ClientOptions(url.Hosts[0].Name), cancellationToken);
        }

        plugin = plugin == CachingPlugin ? plugin : NativePlugin;
        var proof = Prove(plugin, nonce, isEncrypted);
        byte[]? response = [.. header, .. Encoding.UTF8.GetBytes(_options.User), 0, (byte)proof.Length, .. proof, .. Encoding.ASCII.GetBytes(plugin), 0];
        for (var exchange = 0; exchange < MaxExchanges; exchange++)
        {
            if (response is not null)
                await connection.SendAsync(response, isCommand: false, cancellationToken);
            var reply = await connection.ReceiveAsync(cancellationToken);
            switch (reply.Span)
            {
                case [0, ..]:
                    return;
                case [0xFE, ..]:
                    (plugin, nonce) = ReadSwitch(reply.Span);
                    response = Prove(plugin, nonce, isEncrypted);
                    break;
                case [1, 3]: // The cached password matches.
                    response = null;
                    break;
                case [1, 4]: // The server needs the password itself.
                    response = Disclose(nonce, isEncrypted, keyRequest: 2);
                    break;
                case [1, .. var key] when _options.AllowsPublicKeyRetrieval:
                    response = Encrypt(Encoding.ASCII.GetString(key), nonce);
                    break;
                default:
                    throw new IOException("The server sent an unexpected packet during the login");
            }
        }
        throw new IOException("The server did not finish the login");
    }

#pragma warning disable CA5350 // The protocol prescribes SHA-1.
    private byte[] Prove(string plugin, byte[] nonce, bool isEncrypted) =>
        plugin switch
        {
            _ when _password.Length == 0 => [],
            NativePlugin => Xor(SHA1.HashData(_password), SHA1.HashData([.. nonce, .. SHA1.HashData(SHA1.HashData(_password))])),
            CachingPlugin => Xor(SHA256.HashData(_password), SHA256.HashData([.. SHA256.HashData(SHA256.HashData(_password)), .. nonce])),
            "sha256_password" => Disclose(nonce, isEncrypted, keyRequest: 1),
            "mysql_clear_password" when _options.Tls.Mode is MySqlSslMode.VerifyCA or MySqlSslMode.VerifyFull => [.. _password, 0],
            _ => throw new ConnectException(
                $"The authentication plugin {plugin} is not supported. Use {CachingPlugin} or {NativePlugin}, or mysql_clear_password with verify_ca."
            ),
        };
#pragma warning restore CA5350

    private byte[] Disclose(byte[] nonce, bool isEncrypted, byte keyRequest) =>
        isEncrypted ? [.. _password, 0]
        : _options.ServerPublicKeyFile.Length > 0 ? Encrypt(File.ReadAllText(_options.ServerPublicKeyFile), nonce)
        : _options.AllowsPublicKeyRetrieval ? [keyRequest]
        : throw new ConnectException("The login needs TLS. Set database.ssl.mode=required, or database.allowPublicKeyRetrieval=true.");

    private byte[] Encrypt(string publicKey, byte[] nonce)
    {
        using var rsa = RSA.Create();
        rsa.ImportFromPem(publicKey);
        return rsa.Encrypt(Xor([.. _password, 0], nonce), RSAEncryptionPadding.OaepSHA1);
    }
}
