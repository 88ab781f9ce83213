using System.Net;
using System.Text.Json;
using Barnabas.Connect.Storage.Settings;
using Barnabas.ObjectStores;
using Barnabas.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Storage.Stores;

/// <summary>
/// HDFS through the NameNode's WebHDFS API, with simple authentication. Every file is written once under a unique name and then renamed, so no writer
/// ever needs the lease of a file that another one left open.
/// </summary>
/// <param name="roots">The HTTP address of each NameNode, with the path of the root directory.</param>
/// <param name="user">The HDFS user.</param>
/// <param name="layout">Identifies the state directories.</param>
/// <param name="time">The clock.</param>
internal sealed class WebHdfsStore(IReadOnlyList<Uri> roots, string user, FileLayout layout, TimeProvider time) : IFileStore
{
    private readonly string _rootPath = Uri.UnescapeDataString(roots[0].AbsolutePath).TrimEnd('/');
    private readonly RemoteCalls _calls = new(roots[0].AbsoluteUri.TrimEnd('/'), error =>
        error is JsonException or KeyNotFoundException or UnauthorizedAccessException
    );

    private readonly HttpClient _http = new(
        new StallHandler(
            new SocketsHttpHandler
            {
                ConnectCallback = SocketConnector.ConnectHttpAsync,
                AllowAutoRedirect = false,
                ConnectTimeout = TimeSpan.FromSeconds(10),
                PooledConnectionLifetime = TimeSpan.FromMinutes(5),
            },
            time
        )
    )
    {
        Timeout = Timeout.InfiniteTimeSpan,
    };

    // The index of the NameNode that responded last.
    private volatile int _active;

    private HdfsDirectories Directories => field ??= new(user, async (method, path, operation, token) =>
        {
            var response = await SendAsync(method, Url(path, operation), token);
            return method == HttpMethod.Get && response.IsFileNotFound ? null : response.EnsureSuccess();
        });

    public async Task<IReadOnlyList<StoreEntry>> ListAsync(string directory, CancellationToken cancellationToken)
    {
        var entries = new List<StoreEntry>();
        while (await RunAsync("list", directory, AddPageAsync, cancellationToken))
            cancellationToken.ThrowIfCancellationRequested();
        return entries;

        async Task<bool> AddPageAsync(CancellationToken token)
        {
            var after = entries.Count == 0 ? "" : "&startAfter=" + Uri.EscapeDataString(entries[^1].Name);
            var response = await SendAsync(HttpMethod.Get, Url(directory, "LISTSTATUS_BATCH" + after), token);
            if (response.IsFileNotFound)
                return false;
            using var json = JsonDocument.Parse(response.EnsureSuccess());
            var listing = json.RootElement.GetProperty("DirectoryListing");
            foreach (var status in listing.GetProperty("partialListing").GetProperty("FileStatuses").GetProperty("FileStatus").EnumerateArray())
            {
                var isForeign = !status.GetProperty("owner").ValueEquals(user);
                entries.Add(new(status.GetProperty("pathSuffix").GetString()!, status.GetProperty("type").ValueEquals("DIRECTORY"), isForeign));
            }

            return listing.GetProperty("remainingEntries").GetInt32() > 0;
        }
    }

    public Task<byte[]?> ReadAsync(string path, CancellationToken cancellationToken) => OpenAsync(path, "OPEN", cancellationToken);

    public Task<byte[]?> ReadRangeAsync(string path, long offset, int count, CancellationToken cancellationToken) =>
        OpenAsync(path, $"OPEN&offset={offset}&length={count}", cancellationToken);

    public Task<long?> SizeAsync(string path, CancellationToken cancellationToken) =>
        RunAsync<long?>(
            "inspect",
            path,
            async token =>
            {
                var response = await SendAsync(HttpMethod.Get, Url(path, "GETFILESTATUS"), token);
                if (response.IsFileNotFound)
                    return null;
                using var json = JsonDocument.Parse(response.EnsureSuccess());
                var status = json.RootElement.GetProperty("FileStatus");
                return status.GetProperty("type").ValueEquals("DIRECTORY") ? long.MaxValue : status.GetProperty("length").GetInt64();
            },
            cancellationToken
        );

    public Task WriteAsync(string path, Stream content, CancellationToken cancellationToken) =>
        RunAsync(
            "write",
            path,
            async token =>
            {
                await Directories.PrepareAsync(layout.StateDirectoriesOf(path), token);
                var response = await SendAsync(HttpMethod.Put, Url(path, "CREATE&overwrite=false"), token);
                if (response.Redirect is not { } dataNode)
                    throw response.Failure();
                using var body = new StreamContent(content) { Headers = { ContentType = new("application/octet-stream") } };
                return (await SendAsync(HttpMethod.Put, dataNode, body, token)).EnsureSuccess();
            },
            cancellationToken
        );

    public async Task<bool> TryCreateAsync(string path, byte[] content, CancellationToken cancellationToken)
    {
        var temporary = $"{path}.{StorePaths.UniqueName()}";
        try
        {
            await WriteAsync(temporary, new MemoryStream(content), cancellationToken);
            if (await RunAsync("create", path, RenameAsync, cancellationToken))
                return true;
        }
        catch (IOException error)
        {
            await FailedWrites.DeleteAsync(this, temporary, error, cancellationToken);
            throw;
        }

        await DeleteAsync(temporary, cancellationToken);
        return false;

        // A rename onto an existing file returns status 200 and false.
        async Task<bool> RenameAsync(CancellationToken token)
        {
            using var json = JsonDocument.Parse((await SendAsync(HttpMethod.Put, Url(temporary, Rename(path)), token)).EnsureSuccess());
            return json.RootElement.GetProperty("boolean").GetBoolean();
        }
    }

    public Task MoveAsync(string source, string target, CancellationToken cancellationToken) => RenameAsync(source, target, replaces: true, cancellationToken);

    public Task<bool> TryMoveAsync(string source, string target, string reservation, CancellationToken cancellationToken) =>
        RenameAsync(source, target, replaces: false, cancellationToken);

    public Task DeleteAsync(string path, CancellationToken cancellationToken) =>
        RunAsync("delete", path, async token => (await SendAsync(HttpMethod.Delete, Url(path, "DELETE"), token)).EnsureSuccess(), cancellationToken);

    /// <summary>Applies the current permissions of <c>topics.dir</c> to the shared state directories that the user owns, for all topics.</summary>
    public Task RefreshPermissionsAsync(ILogger logger, CancellationToken cancellationToken)
    {
        return RefreshAsync(layout.TopicsDirectory, [layout.StateRoot]);

        async Task RefreshAsync(string parent, string[] children)
        {
            if (children.Length == 0)
                return;
            try
            {
                await _calls.RunAsync("update the permissions below", parent, token => UpdateAsync(parent, children, token), cancellationToken);
            }
            catch (IOException error) when (error.IsAccessDenied())
            {
                StorageLogMessages.PermissionsNotUpdated(logger, error.Message);
                return;
            }

            foreach (var child in children.Where(layout.HasSharedChildren))
                await RefreshAsync(child, [.. await ListSubdirectoriesAsync(child)]);
        }

        async Task<bool> UpdateAsync(string parent, string[] children, CancellationToken token)
        {
            await Directories.RefreshAsync(parent, children, token);
            return true;
        }

        async Task<IEnumerable<string>> ListSubdirectoriesAsync(string directory)
        {
            try
            {
                return (await ListAsync(directory, cancellationToken)).Where(entry => entry.IsDirectory).Select(entry => $"{directory}/{entry.Name}");
            }
            catch (IOException error) when (error.IsAccessDenied())
            {
                // The directory belongs to another user, who has not shared it with this one.
                return [];
            }
        }
    }

    public void Dispose() => _http.Dispose();

    // Only the superuser can change an owner, so the connector cannot take over the state of a previous hdfs.user.
    private async Task<T> RunAsync<T>(string action, string path, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        try
        {
            return await _calls.RunAsync(action, path, call, cancellationToken);
        }
        catch (IOException error) when (error.IsAccessDenied() && path.StartsWith($"{layout.StateRoot}/", StringComparison.Ordinal))
        {
            throw new IOException(
                $"{error.Message}. If hdfs.user was changed and no other user shares topics.dir, the HDFS superuser must run "
                    + $"'hdfs dfs -chown -R {user} {_rootPath}/{layout.StateRoot}'. Otherwise see 'HDFS permissions' in docs/reference/connect-storage.md.",
                error.InnerException
            );
        }
    }

    private Task<byte[]?> OpenAsync(string path, string operation, CancellationToken cancellationToken) =>
        RunAsync(
            "read",
            path,
            async token =>
            {
                var response = await SendAsync(HttpMethod.Get, Url(path, operation), token);
                if (response.Redirect is { } dataNode)
                    response = await SendAsync(HttpMethod.Get, dataNode, null, token);
                return response.IsFileNotFound ? null : response.EnsureSuccess();
            },
            cancellationToken
        );

    private Task<bool> RenameAsync(string source, string target, bool replaces, CancellationToken cancellationToken) =>
        RunAsync(
            "publish",
            target,
            async token =>
            {
                (await SendAsync(HttpMethod.Put, Url(StorePaths.Parent(target), "MKDIRS"), token)).EnsureSuccess();
                var response = await SendAsync(HttpMethod.Put, Url(source, Rename(target) + "&renameoptions=" + (replaces ? "OVERWRITE" : "NONE")), token);
                if (response.IsFalse)
                    return await RetryGatewayRenameAsync(source, target, replaces, token);
                if (!replaces && response.IsFileAlreadyExists)
                    return false;

                // A directory at the target causes a general error.
                if (!replaces && response.Status != HttpStatusCode.OK && await SizeAsync(target, token) == long.MaxValue)
                    return false;

                // The same error is returned if the target's directory has been deleted meanwhile.
                var isMoved = response.IsFileNotFound && (await SendAsync(HttpMethod.Get, Url(source, "GETFILESTATUS"), token)).IsFileNotFound;
                if (!isMoved)
                    response.EnsureSuccess();
                return true;
            },
            cancellationToken
        );

    // HttpFS ignores renameoptions, and gives no reason for a failed rename.
    private async Task<bool> RetryGatewayRenameAsync(string source, string target, bool replaces, CancellationToken token)
    {
        if (await SizeAsync(source, token) is null)
            return true;
        if (await SizeAsync(target, token) is not null)
        {
            if (!replaces)
                return false;
            // The source starts with the target's content, and a repeated commit publishes it if this one is interrupted.
            await DeleteAsync(target, token);
        }
        var response = await SendAsync(HttpMethod.Put, Url(source, Rename(target)), token);
        response.EnsureSuccess();
        return response.IsFalse ? throw new IOException("the gateway did not rename the file") : true;
    }

    private string Rename(string target) => "RENAME&destination=" + Uri.EscapeDataString($"{_rootPath}/{target}");

    private string Url(string path, string operation)
    {
        var escaped = string.Join('/', $"{_rootPath}/{path}".Split('/').Select(Uri.EscapeDataString));
        return $"/webhdfs/v1{escaped}?op={operation}&user.name={Uri.EscapeDataString(user)}";
    }

    // A request is repeated on the next NameNode only if it has certainly had no effect. After any other failure, the caller's retry starts there.
    private async Task<Response> SendAsync(HttpMethod method, string pathAndQuery, CancellationToken cancellationToken)
    {
        for (var (index, left) = (_active, roots.Count - 1); ; (index, left) = ((index + 1) % roots.Count, left - 1))
        {
            try
            {
                var response = await SendAsync(method, new Uri(roots[index].GetLeftPart(UriPartial.Authority) + pathAndQuery), null, cancellationToken);
                if (response.IsStandby && left > 0)
                    continue;
                _active = index;
                return response;
            }
            catch (Exception error) when (error is HttpRequestException or OperationCanceledException or StalledException)
            {
                _active = (index + 1) % roots.Count;
                if (
                    left == 0
                    || error is not HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError }
                )
                    throw;
            }
        }
    }

    private async Task<Response> SendAsync(HttpMethod method, Uri url, HttpContent? body, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, url) { Content = body };
        using var response = await _http.SendAsync(request, cancellationToken);
        var redirect = response is { StatusCode: HttpStatusCode.TemporaryRedirect, Headers.Location: { } location } ? new Uri(url, location) : null;
        if (redirect is not null && redirect.Scheme != url.Scheme)
            throw new IOException($"the NameNode redirected from {url.Scheme} to {redirect.Scheme}");
        return new Response(response.StatusCode, redirect, await response.Content.ReadAsByteArrayAsync(cancellationToken));
    }

    private sealed record Response(HttpStatusCode Status, Uri? Redirect, byte[] Body)
    {
        private const int MaxMessageLength = 400;

        // Any other web server also returns 404, which must not be mistaken for an empty directory.
        public bool IsFileNotFound => Status >= HttpStatusCode.BadRequest && RemoteException("exception") == nameof(FileNotFoundException);

        public bool IsFileAlreadyExists => Status >= HttpStatusCode.BadRequest && RemoteException("exception") == "FileAlreadyExistsException";

        public bool IsStandby =>
            Status >= HttpStatusCode.BadRequest
            && (
                RemoteException("exception") is "StandbyException" or "RetriableException" or "ObserverRetryOnActiveException"
                || RemoteException("message")?.Contains("StandbyException", StringComparison.Ordinal) == true
            );

        /// <summary>Whether the body is <c>{"boolean":false}</c>.</summary>
        public bool IsFalse => Status == HttpStatusCode.OK && Body.AsSpan().IndexOf("false"u8) >= 0;

        public byte[] EnsureSuccess() => Status is HttpStatusCode.OK or HttpStatusCode.Created ? Body : throw Failure();

        public Exception Failure()
        {
            var message = RemoteException("message")?.Split('\n')[0] ?? "not a WebHDFS response; check hdfs.http.port, and that Kerberos is not required";
            message = $"HTTP {(int)Status}: {message[..Math.Min(message.Length, MaxMessageLength)]}";
            return RemoteException("exception") == "AccessControlException" ? new UnauthorizedAccessException(message) : new IOException(message);
        }

        private string? RemoteException(string property)
        {
            try
            {
                using var json = JsonDocument.Parse(Body);
                return json.RootElement.GetProperty("RemoteException").GetProperty(property).GetString();
            }
            catch (Exception error) when (error is JsonException or KeyNotFoundException or InvalidOperationException)
            {
                return null;
            }
        }
    }
}
