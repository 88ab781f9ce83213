using Barnabas.Web;

namespace Barnabas.WebConsole.Pages;

/// <summary>
/// Tracks the directory of the static files. In a source checkout they are built on first use and after changes. A placeholder page is served until they exist,
/// and rebuilt files are picked up automatically. Thread-safe.
/// </summary>
internal sealed class PageFolder(string folder)
{
    private readonly Lock _gate = new();
    private PageFiles? _files;
    private DateTime _builtAt;

    private static ReadOnlyMemory<byte> Waiting { get; } =
        """
        <!DOCTYPE html><html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><meta http-equiv="refresh" content="2"><title>Barnabas</title></head>
        <body style="font-family: system-ui, sans-serif; padding: 2rem"><h1>Barnabas</h1><p>The console's pages are being built. This happens once,
        and takes a few minutes.</p><p lang="ko">콘솔 페이지를 빌드하고 있습니다. 처음 한 번만, 몇 분 걸립니다.</p></body></html>
        """u8.ToArray();

    /// <summary>Returns index.html with prerendered content, or null if the files are not built yet.</summary>
    /// <param name="view">The prerendered HTML.</param>
    /// <param name="prefix">The path prefix of the browser's URLs.</param>
    public HttpAnswer? First(string view, string prefix) => Current()?.First(view, prefix);

    /// <summary>Returns a static file, or index.html for a client-side route. Returns null if the file does not exist.</summary>
    /// <param name="path">The path.</param>
    /// <param name="accepted">The Accept-Encoding header.</param>
    /// <param name="prefix">The path prefix of the browser's URLs.</param>
    public HttpAnswer? Find(string path, string accepted, string prefix)
    {
        if (Current() is { } files)
            return files.Find(path, accepted, prefix);
        if (!PageFiles.IsPage(path))
            return null;
        var waiting = new HttpAnswer
        {
            Status = 503,
            ContentType = "text/html; charset=utf-8",
            Body = Waiting,
        };
        waiting.AddHeader("Retry-After", "2");
        return waiting;
    }

    private PageFiles? Current()
    {
        var first = Path.Combine(folder, "index.html");
        lock (_gate)
        {
            var builtAt = File.GetLastWriteTimeUtc(first);
            if (builtAt == _builtAt)
                return _files;
            try
            {
                (_files, _builtAt) = (File.Exists(first) ? new PageFiles(folder) : _files, builtAt);
            }
            catch (IOException)
            {
                // The files are being replaced. The next request loads them.
            }
            return _files;
        }
    }
}
