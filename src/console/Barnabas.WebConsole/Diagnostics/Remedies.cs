using Barnabas.Operations.Diagnostics;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Diagnostics;

/// <summary>Presents an explanation on a page. Where the command line cites the manual or a REST request, the page has the steps or a button.</summary>
internal static class Remedies
{
    private static readonly Dictionary<Cause, (RemedyAction Action, string English, string Korean)> Buttons = new()
    {
        [Cause.ConnectorFailed] = (RemedyAction.RestartFailed, "Correct the cause, and restart it.", "원인을 해결한 뒤 다시 시작하세요."),
        [Cause.ConnectorPaused] = (RemedyAction.Resume, "Unless that is intended, resume it.", "의도한 것이 아니라면 재개하세요."),
    };

    public static DiagnosisRow ToRow(Explanation one, bool isKorean)
    {
        var (cause, steps, action) = (one.Cause, new List<string>(), RemedyAction.None);
        var (problem, remedy) = isKorean && KoreanCauses.Templates.TryGetValue(cause.Code, out var korean) ? korean : (cause.Problem, cause.Remedy);
        if (Buttons.TryGetValue(cause, out var button))
            (action, remedy) = (button.Action, isKorean ? button.Korean : button.English);
        else if (remedy.Contains("kafka-acls.sh", StringComparison.Ordinal))
            (action, remedy) = (
                RemedyAction.OpenAcls,
                remedy
                    .Replace("with kafka-acls.sh", "on the Security page", StringComparison.Ordinal)
                    .Replace("kafka-acls.sh로", "보안 페이지에서", StringComparison.Ordinal)
            );
        // The references are replaced in the templates, because the evidence is untrusted.
        var text = one.FormatRemedy(Inline(remedy), kind => Inline(isKorean ? KoreanCauses.TemplateOf(kind) : RiskyStep.TemplateOf(kind)));
        var group = one.Evidence.GetValueOrDefault("group") as string;
        var isBlocked = action == RemedyAction.ResetGroup && (group is null || one.Step?.Kind == StepKind.RewindWithheld);
        return new(cause.Code, Explanation.Fill(problem, one.Evidence), text)
        {
            Steps = steps,
            Action = isBlocked ? RemedyAction.None : action,
            Group = group,
        };

        string Inline(string template)
        {
            foreach (var (reference, procedure) in ProcedureSteps.ByReference.Where(pair => template.Contains(pair.Key, StringComparison.Ordinal)).ToList())
            {
                var words = isKorean ? "아래 단계." : "the steps below.";
                template = template.Replace("다음을 참고하세요: " + reference, "아래 단계를 참고하세요.", StringComparison.Ordinal);
                template = template.Replace(reference + " .", words, StringComparison.Ordinal).Replace(reference, words, StringComparison.Ordinal);
                steps.AddRange(procedure.Steps.Select(step => isKorean ? step.Korean : step.English).Except(steps).ToList());
                action = procedure.Action;
            }
            return template;
        }
    }
}
