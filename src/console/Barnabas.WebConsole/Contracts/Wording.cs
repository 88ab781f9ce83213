using System.Globalization;

namespace Barnabas.WebConsole.Contracts;

/// <summary>Formats messages and numbers for both the prerendered page and the browser application.</summary>
internal static class Wording
{
    public static string Of(string english, bool isKorean) => isKorean ? Korean.Translations.GetValueOrDefault(english, english) : english;

    public static string Sentence(Problem problem, bool isKorean)
    {
        var count = Count((long)problem.Figure);
        return (problem.Kind, isKorean) switch
        {
            (ProblemKind.NoLeader, false) =>
                $"{count} offline {Partitions(problem)} in {problem.Subject ?? "several topics"}: reads and writes fail. Start the brokers with the replicas.",
            (ProblemKind.NoLeader, true) => $"{problem.Subject ?? "여러 토픽"}의 파티션 {count}개에 리더가 없어 읽고 쓸 수 없습니다. 해당 브로커를 시작하세요.",
            (ProblemKind.UnderReplicated, false) =>
                $"{count} under-replicated {Partitions(problem)} in {problem.Subject ?? "several topics"}: a broker is down or lagging.",
            (ProblemKind.UnderReplicated, true) =>
                $"{problem.Subject ?? "여러 토픽"}의 파티션 {count}개에 동기화된 복제본이 부족합니다. 브로커가 중지되었거나 뒤처져 있습니다.",
            (ProblemKind.DirectoryOffline, false) =>
                $"{(problem.Figure == 1 ? "A log directory is" : $"{count} log directories are")} offline. Check the brokers' disks.",
            (ProblemKind.DirectoryOffline, true) => $"로그 디렉터리 {count}개가 오프라인입니다. 브로커의 디스크를 확인하세요.",
            (ProblemKind.NodeSilent, false) => $"Node {problem.Figure:0} is not responding.",
            (ProblemKind.NodeSilent, true) => $"노드 {problem.Figure:0}이(가) 응답하지 않습니다.",
            (ProblemKind.DiskNearlyFull, false) => $"A disk of node {problem.Figure:0} is nearly full. Reduce retention or add disk space.",
            (ProblemKind.DiskNearlyFull, true) => $"노드 {problem.Figure:0}의 디스크가 거의 찼습니다. 보존 기간을 줄이거나 공간을 늘리세요.",
            (ProblemKind.ConnectorFailed, false) => $"Connector {problem.Subject} has failed.",
            (ProblemKind.ConnectorFailed, true) => $"커넥터 {problem.Subject}이(가) 실패했습니다.",
            (_, false) => $"The lag of group {problem.Subject} on {problem.Topic} is growing by {count} records/s.",
            (_, true) => $"그룹 {problem.Subject}의 읽기가 {problem.Topic} 쓰기보다 초당 {count}건 느립니다.",
        };
    }

    public static string Count(long number) => number.ToString("N0", CultureInfo.InvariantCulture);

    public static string Rate(double perSecond) => perSecond.ToString(Math.Abs(perSecond) is > 0 and < 10 ? "0.0" : "N0", CultureInfo.InvariantCulture);

    public static string Milliseconds(double time) => time.ToString(time < 10 ? "0.0" : "0", CultureInfo.InvariantCulture);

    public static string Bytes(long? bytes)
    {
        string[] units = ["B", "KB", "MB", "GB", "TB"];
        if (bytes is null)
            return "";
        var (size, unit) = ((double)bytes, 0);
        for (; size >= 1000 && unit < units.Length - 1; unit++)
            size /= 1000;
        return string.Create(CultureInfo.InvariantCulture, $"{size.ToString(size < 10 && unit > 0 ? "0.0" : "0", CultureInfo.InvariantCulture)} {units[unit]}");
    }

    private static string Partitions(Problem problem) => problem.Figure == 1 ? "partition" : "partitions";
}
