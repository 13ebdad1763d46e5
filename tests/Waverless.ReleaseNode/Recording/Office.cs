using Waverless.Flow;
using Waverless.Hosting;
using Waverless.Jobs.Methods;
using Waverless.Splitting;
using Waverless.Workflows;

#pragma warning disable WVL038 // The recorded runs have a plain finally block.

namespace Waverless.ReleaseNode.Recording;

/// <summary>The functions that the recordings without tenants have from 1.4.0 on.</summary>
internal static class Office
{
    public const string Page = "Content-Type: text/html\n\n<p>";

    public static void Add(IWaverlessBuilder waverless, string phase)
    {
        waverless.AddGeneratedFunctions();
        waverless.AddFunction("journal/open", () => "", f => f.Rpc());
        waverless.AddFunction("prices/quote", () => $"quoted in {phase}", f => f.Rpc());
        waverless.AddWorkflow(
            "shop/lend",
            async (WorkflowContext flow, string id) =>
            {
                flow.OnFailure(() => flow.Call("shop/note", $"{id}undone"));
                try
                {
                    await flow.Call("shop/note", $"{id}lent");
                    var state = await flow.WaitForEvent<string>("return");
                    return state == "whole" ? state : throw new FormatException(state);
                }
                finally
                {
                    await flow.Step("close", () => Task.FromResult(phase));
                    await flow.Call("shop/note", $"{id}closed");
                }
            }
        );
        waverless.AddFunction(
            "words/map",
            (string part) =>
            {
                WaitForRead(phase, part, "unmapped");
                return string.Concat(Lines(part).Select(word => $"{word}\t{phase}\n"));
            },
            f => f.Post().SplitsInput(size: 1024)
        );
        waverless.AddFunction(
            "words/reduce",
            (string share) =>
            {
                WaitForRead(phase, share, "unreduced");
                return string.Concat(
                    from count in Lines(share).CountBy(line => line)
                    select $"{count.Key}\t{count.Value}\t{phase}\n"
                );
            },
            f => f.GathersFrom("map", shares: 2, output: "counts_{}_{}")
        );
    }

    private static string[] Lines(string text) =>
        text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private static void WaitForRead(string phase, string text, string word)
    {
        if (phase == "write" && text.Contains(word, StringComparison.Ordinal))
        {
            throw new RetryLaterException(TimeSpan.FromMinutes(5));
        }
    }
}

internal sealed class Mail(Phase phase)
{
    [Job]
    public Task<string> SendAsync(string to, Payment payment, int copies = 1) =>
        Task.FromResult($"{copies} x {payment.Sum} to {to} in {phase.Name}");
}
