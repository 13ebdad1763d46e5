using System.Diagnostics;
using System.Text.Json;
using Waverless.Invocations;

namespace PolyglotProcesses;

/// <summary>
/// Calls the app of each language, and a chain in which the apps call each other.
/// </summary>
internal sealed class Tour(IFunctionInvoker invoker, IReadOnlyList<Language> languages)
{
    private const string Text = "one two three two three three";
    private const string Counts = "one 1, three 3, two 2";

    private static readonly TimeSpan _patience = TimeSpan.FromMinutes(1);
    private bool _passed = true;

    public async Task<bool> RunAsync()
    {
        foreach (var language in languages)
        {
            var began = Stopwatch.GetTimestamp();
            var hello = await AskAsync($"{language.App}/hello", "you");
            var took = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
            Show(
                $"first response of {language.App}, including its start: {took:F0} ms",
                hello,
                "hello you"
            );
            Show(
                $"{language.App} counts words in functions triggered by keys",
                await CountAsync(language),
                Counts
            );
            if (language.App is "dotnet_words" or "python_words")
            {
                Show(
                    $"{language.App} adds up a run after its last slice",
                    await TotalAsync(language),
                    "60000"
                );
            }
        }

        // Each app calls the next one. The last one is a WebAssembly guest.
        var relay = languages.Select(language => $"{language.App}/relay").Append("fn2/fn2");
        var answers = languages.Select(language => language.Answer).Append("hello world");
        var answer = await AskAsync(relay.First(), string.Join(' ', relay.Skip(1)));
        Show("a chain of all apps", answer, string.Join(", ", answers));
        Console.WriteLine(_passed ? "All steps passed." : "A step failed.");
        return _passed;
    }

    private async Task<string> TotalAsync(Language language)
    {
        var text = Payload.FromText(string.Join(' ', Enumerable.Repeat(Text, 10_000)));
        var run = await invoker.InvokeAsync(
            new InvocationRequest($"{language.App}/word_count", text) { WaitForCascade = true }
        );
        return await AskAsync($"{language.App}/total", run.Text);
    }

    private async Task<string> CountAsync(Language language)
    {
        var run = await AskAsync($"{language.App}/word_count", Text);
        var began = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(began) < _patience)
        {
            var result = await AskAsync($"{language.App}/result", run);
            using var counts = JsonDocument.Parse(result);
            var words = counts.RootElement.EnumerateObject().OrderBy(word => word.Name).ToList();
            if (words.Count > 0)
            {
                return string.Join(", ", words.Select(word => $"{word.Name} {word.Value}"));
            }

            await Task.Delay(10);
        }

        return $"no result within {_patience}";
    }

    private async Task<string> AskAsync(string function, string payload)
    {
        var result = await invoker.InvokeAsync(
            new InvocationRequest(function, Payload.FromText(payload))
        );
        return result.IsCompleted ? result.Text : $"{result.Status}: {result.Error}";
    }

    private void Show(string step, string answer, string expected)
    {
        var isRight = answer == expected;
        _passed &= isRight;
        Console.WriteLine($"{(isRight ? "ok  " : "FAIL")} {step}: {answer}");
        if (!isRight)
        {
            Console.WriteLine($"     expected {expected}");
        }
    }
}
