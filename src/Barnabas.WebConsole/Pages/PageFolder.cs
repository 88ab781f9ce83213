using Barnabas.Web;

namespace Barnabas.WebConsole.Pages;

/// <summary>
/// The pages in their folder. In a checkout they are built when they are wanted for the first time, and again after changes: until they are there, a page says
/// so, and new ones take the place of the old ones. Safe from any thread.
/// </summary>
internal sealed class PageFolder(string folder)
{
    private readonly Lock _gate = new();
    private PageFiles? _files;
    private DateTime _builtAt;

    private static ReadOnlyMemory<byte> Waiting { get; } = """
        <!DOCTYPE html><html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><meta http-equiv="refresh" content="2"><title>Barnabas</title></head>
        <body style="font-family: system-ui, sans-serif; padding: 2rem"><h1>Barnabas</h1><p>The console's pages are being built. This happens once,
        and takes about a minute.</p><p lang="ko">콘솔 페이지를 빌드하고 있습니다. 처음 한 번만, 약 1분 걸립니다.</p></body></html>
        """u8.ToArray();

    /// <summary>The first page, with something to read until it runs; null while there are no pages.</summary>
    /// <param name="view">That, as HTML.</param>
    public HttpAnswer? First(string view) => Current()?.First(view);

    /// <summary>A file, or the first page for what is a place in it; null where there is none.</summary>
    /// <param name="path">The path.</param>
    /// <param name="accepted">What the browser unpacks (Accept-Encoding).</param>
    public HttpAnswer? Find(string path, string accepted)
    {
        if (Current() is { } files) return files.Find(path, accepted);
        if (Path.HasExtension(path)) return null;
        var waiting = new HttpAnswer { Status = 503, ContentType = "text/html; charset=utf-8", Body = Waiting };
        waiting.AddHeader("Retry-After", "2");
        return waiting;
    }

    private PageFiles? Current()
    {
        var first = Path.Combine(folder, "index.html");
        lock (_gate)
        {
            var builtAt = File.GetLastWriteTimeUtc(first);
            if (builtAt == _builtAt) return _files;
            try
            {
                (_files, _builtAt) = (File.Exists(first) ? new PageFiles(folder) : _files, builtAt);
            }
            catch (IOException)
            {
                // They are being replaced at this moment; the next one who asks finds them.
            }
            return _files;
        }
    }
}
