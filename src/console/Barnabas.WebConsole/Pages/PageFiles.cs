using System.Collections.Frozen;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Web;

namespace Barnabas.WebConsole.Pages;

/// <summary>Serves the built static files and their precompressed variants. Only files that existed at construction are served.</summary>
internal sealed partial class PageFiles
{
    private const string FirstPage = "/index.html";
    private const string BaseTag = "<base href=\"";
    private const string ViewMark = "<!-- first view -->";

    private static readonly (string Name, string Ending)[] Encodings = [("br", ".br"), ("gzip", ".gz"), ("", "")];

    private static readonly FrozenDictionary<string, string> Types = new Dictionary<string, string>
    {
        [".html"] = "text/html; charset=utf-8",
        [".css"] = "text/css; charset=utf-8",
        [".js"] = "text/javascript; charset=utf-8",
        [".json"] = "application/json",
        [".wasm"] = "application/wasm",
        [".svg"] = "image/svg+xml",
        [".dat"] = "application/octet-stream",
        [".pdb"] = "application/octet-stream",
    }.ToFrozenDictionary(StringComparer.Ordinal);

    private readonly FrozenDictionary<string, string> _files;
    private readonly string _policy;
    private readonly string _first;

    /// <param name="folder">The directory of the static files.</param>
    /// <exception cref="IOException">The files are missing.</exception>
    public PageFiles(string folder)
    {
        _files = Directory
            .EnumerateFiles(folder, "*", SearchOption.AllDirectories)
            .ToFrozenDictionary(file => "/" + Path.GetRelativePath(folder, file).Replace('\\', '/'), StringComparer.Ordinal);
        if (!_files.TryGetValue(FirstPage, out var first))
            throw new FileNotFoundException($"{folder} has no index.html");
        _first = File.ReadAllText(first);
        // The content security policy allows only the inline scripts of index.html, by hash.
        var own = InlineScript()
            .Matches(_first)
            .Select(script => $" 'sha256-{Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(script.Groups[1].Value)))}'");
        _policy =
            $"default-src 'self'; script-src 'self' 'wasm-unsafe-eval'{string.Concat(own)}; style-src 'self' 'unsafe-inline'; img-src 'self' data:; "
            + "base-uri 'self'; form-action 'self'; frame-ancestors 'none'";
    }

    /// <summary>Whether a path is a client-side route. Only the first segment decides, because later ones are names such as <c>events.json</c>.</summary>
    public static bool IsPage(string path) =>
        path == FirstPage || (path.Split('/') is ["", var first, ..] && !first.StartsWith('_') && !Path.HasExtension(first));

    /// <summary>Returns index.html with prerendered content.</summary>
    /// <param name="view">The prerendered HTML.</param>
    /// <param name="prefix">The path prefix of the browser's URLs.</param>
    public HttpAnswer First(string view, string prefix)
    {
        var html = _first.Replace(BaseTag, BaseTag + prefix, StringComparison.Ordinal).Replace(ViewMark, view, StringComparison.Ordinal);
        var response = new HttpAnswer { ContentType = Types[".html"], Body = Encoding.UTF8.GetBytes(html) };
        response.AddHeader("Vary", "X-Forwarded-Prefix");
        response.AddHeader("Cache-Control", "no-cache");
        response.AddHeader("Content-Security-Policy", _policy);
        return response;
    }

    /// <summary>Returns a static file, or index.html for a client-side route. Returns null if the file does not exist.</summary>
    /// <param name="path">The path.</param>
    /// <param name="accepted">The Accept-Encoding header.</param>
    /// <param name="prefix">The path prefix of the browser's URLs.</param>
    public HttpAnswer? Find(string path, string accepted, string prefix)
    {
        if (path == FirstPage || !Encodings.Any(encoding => _files.ContainsKey(path + encoding.Ending)))
            return IsPage(path) ? First(ViewMark, prefix) : null;
        // Packages contain only the compressed variants of large files, and every browser supports gzip.
        var (name, ending) = Encodings.First(encoding =>
            _files.ContainsKey(path + encoding.Ending)
            && (
                encoding.Name.Length == 0
                || accepted.Contains(encoding.Name, StringComparison.Ordinal)
                || (encoding.Name == "gzip" && !_files.ContainsKey(path))
            )
        );
        var response = new HttpAnswer
        {
            ContentType = Types.GetValueOrDefault(Path.GetExtension(path), "application/octet-stream"),
            Body = File.ReadAllBytes(_files[path + ending]),
        };
        if (name.Length > 0)
            response.AddHeader("Content-Encoding", name);
        response.AddHeader("Vary", "Accept-Encoding");
        // A file with a content hash in its name never changes.
        response.AddHeader("Cache-Control", Fingerprint().IsMatch(path) ? "public, max-age=31536000, immutable" : "no-cache");
        return response;
    }

    [GeneratedRegex("""<script(?![^>]*\bsrc=)[^>]*>(.*?)</script>""", RegexOptions.Singleline)]
    private static partial Regex InlineScript();

    [GeneratedRegex("""\.[a-z0-9]{10}\.[a-z]+$""")]
    private static partial Regex Fingerprint();
}
