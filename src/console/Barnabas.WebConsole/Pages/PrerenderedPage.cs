using System.Text;
using System.Text.Encodings.Web;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Routes;

namespace Barnabas.WebConsole.Pages;

/// <summary>
/// The server-rendered page that is shown during the one to three seconds that the browser application takes to start. Its search boxes and links already work.
/// </summary>
internal sealed class PrerenderedPage
{
    private readonly StringBuilder _html = new();
    private readonly ClusterView _view;
    private readonly Query _query;
    private readonly bool _isKorean;

    private PrerenderedPage(ClusterView clusterView, Query query, bool isKorean) => (_view, _query, _isKorean) = (clusterView, query, isKorean);

    /// <param name="path">The request path.</param>
    /// <param name="query">The query string.</param>
    /// <param name="clusterView">The cluster.</param>
    /// <param name="hasConnect">Whether to show the Connect link.</param>
    /// <param name="isKorean">Whether to render in Korean.</param>
    public static string Write(string path, Query query, ClusterView clusterView, bool hasConnect, bool isKorean)
    {
        var view = new PrerenderedPage(clusterView, query, isKorean);
        view.WriteHead(path, hasConnect);
        if (path == "/")
            view.WriteOverview();
        else if (path == "/topics")
            view.WriteTopics();
        else
            view.WriteGroups();
        return view._html.Append("</main></div>").ToString();
    }

    private void WriteHead(string path, bool hasConnect)
    {
        (string Name, string Path, bool IsVisible)[] places =
        [
            ("Overview", "/", true),
            ("Topics", "/topics", true),
            ("Consumer groups", "/groups", true),
            ("Connect", "/connect", hasConnect),
            ("Security", "/access", true),
            ("Sensors", "/sensors", _view.Sample.Topics.ContainsKey(ClusterRoutes.SensorTopic)),
        ];
        _html.Append($"<div id=\"first\"><header><b class=\"name\">Barnabas</b><nav class=\"places\" aria-label=\"{Of("Pages")}\">");
        foreach (var place in places.Where(place => place.IsVisible))
            _html.Append($"<a href=\"{place.Path}\"{(place.Path == path ? " class=\"active\"" : "")}>{Of(place.Name)}</a>");
        _html
            .Append(
                $"</nav><button type=\"button\" data-language=\"{(_isKorean ? "en" : "ko")}\" "
                    + $"lang=\"{(_isKorean ? "en" : "ko")}\">{(_isKorean ? "English" : "한국어")}</button>"
            )
            .Append(
                $"<button type=\"button\" data-shade "
                    + $"aria-label=\"{Of("Toggle dark mode")}\">◐</button></header><main><h1>{Of(places.First(place => place.Path == path).Name)}</h1>"
            );
    }

    private void WriteOverview()
    {
        var cluster = _view.Cluster();
        foreach (var problem in cluster.Problems)
            _html.Append($"<p class=\"problem\">{Text(Wording.Sentence(problem, _isKorean))}</p>");
        if (cluster.Problems.Count == 0)
            _html.Append($"<p>{Of("The cluster is healthy.")}</p>");
        var traffic = cluster.Traffic[^1];
        _html.Append("<div class=\"figures\">");
        Figure("Produced", $"{Wording.Rate(traffic.Written)} <small>{Of("records/s")}</small>");
        Figure("Consumed", $"{Wording.Rate(traffic.Read)} <small>{Of("records/s")}</small>");
        Figure("Topics", $"<a href=\"/topics\">{Wording.Count(cluster.Topics)}</a>");
        Figure("Consumer groups", $"<a href=\"/groups\">{Wording.Count(cluster.Groups)}</a>");
        _html.Append("</div>");

        void Figure(string name, string figure) => _html.Append($"<div><div class=\"quiet\">{Of(name)}</div><div class=\"figure\">{figure}</div></div>");
    }

    private void WriteTopics() =>
        WriteList(
            "topics",
            TopicRoutes.List(_view, _query),
            topic => topic.Name,
            ("Partitions", topic => Wording.Count(topic.Partitions)),
            ("Records (approx.)", topic => Wording.Count(topic.Records)),
            ("Size", topic => Wording.Bytes(topic.Bytes))
        );

    private void WriteGroups() =>
        WriteList(
            "groups",
            GroupRoutes.List(_view, _query),
            group => group.Id,
            ("Type", group => group.Type),
            ("State", group => group.State),
            ("Lag", group => group.Lag is { } lag ? Wording.Count(lag) : "")
        );

    private void WriteList<T>(string place, Listed<T> list, Func<T, string> name, params (string Name, Func<T, string> Cell)[] columns)
    {
        _html.Append(
            $"<form action=\"/{place}\" class=\"tools\"><input type=\"search\" name=\"text\" value=\"{Text(_query["text"])}\" "
                + $"placeholder=\"{Of("Search")}\" aria-label=\"{Of("Search")}\"></form>"
        );
        if (list.Rows.Count == 0)
        {
            _html.Append($"<p class=\"quiet\">{Of("Nothing found.")}</p>");
            return;
        }
        _html.Append($"<table class=\"rows\"><thead><tr><th scope=\"col\">{Of("Name")}</th>");
        foreach (var column in columns)
            _html.Append($"<th scope=\"col\">{Of(column.Name)}</th>");
        _html.Append("</tr></thead><tbody>");
        foreach (var row in list.Rows)
        {
            _html.Append($"<tr><td data-label=\"{Of("Name")}\"><a href=\"/{place}/{Uri.EscapeDataString(name(row))}\">{Text(name(row))}</a></td>");
            foreach (var column in columns)
                _html.Append($"<td data-label=\"{Of(column.Name)}\">{Text(column.Cell(row))}</td>");
            _html.Append("</tr>");
        }
        _html.Append("</tbody></table>");
    }

    private string Of(string english) => Text(Wording.Of(english, _isKorean));

    private static string Text(string text) => HtmlEncoder.Default.Encode(text);
}
