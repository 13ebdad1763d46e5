using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Waverless.Released.Building;

namespace Waverless.Released.Running;

/// <summary>The results of the rows of a test method.</summary>
internal sealed class MethodResult
{
    public int Passed { get; set; }

    public int Skipped { get; set; }

    /// <summary>The reason of a skip for a missing tool. Null if no tool was missing.</summary>
    public string? MissingTool { get; set; }

    public List<string> Failures { get; } = [];
}

/// <summary>Runs a test project, and reads the messages of xUnit.</summary>
internal sealed partial class TestRun
{
    /// <summary>Takes the place of the method's name for a failure outside a test.</summary>
    private const string Process = "(process)";

    private readonly Dictionary<string, MethodResult> _results = [];
    private readonly Dictionary<string, string> _running = [];
    private bool _hasFinished;

    /// <summary>Returns the results by method. If no method is included, all methods run.</summary>
    /// <remarks>The form must be <see cref="ProgramTree.Activate">active</see>.</remarks>
    public static async Task<Dictionary<string, MethodResult>> RunAsync(
        ProgramTree tree,
        string project,
        Form form,
        IEnumerable<string> included,
        IEnumerable<string> excluded,
        TimeSpan? timeout = null
    )
    {
        var program = Path.ChangeExtension(tree.AssemblyOf(project, form), null);
        var run = new TestRun();

        // Beside other samples, the nodes of a cluster miss their heartbeats.
        string[] order =
            ProgramTree.Name(project) == "Waverless.Samples.Tests" ? ["-parallelMode", "none"] : [];

        // A test that hangs or crashes ends the process. A new process runs the remaining tests.
        while (!run._hasFinished)
        {
            using var child = new Command(
                Path.GetDirectoryName(program)!,
                [
                    program,
                    "-automated",
                    // These tests check the released SDKs against a fake node, and use no package.
                    "-class-",
                    "*.Sdks.SdkTests",
                    // These tests start a node for fault injection, which the conversion leaves out.
                    "-class-",
                    "Waverless.Transport.Processes.*",
                    "-class-",
                    "Waverless.Processes.OutsideNodeTests",
                    // This test builds a host from the sources of the release, and uses no package.
                    "-class-",
                    "*.Guides.AspireTests",
                    "-printMaxStringLength",
                    "400",
                    .. order,
                    .. included.SelectMany(method => new[] { "-method", method }),
                    .. excluded
                        .Concat(run._results.Keys)
                        .SelectMany(method => new[] { "-method-", method }),
                ],
                [
                    ("DOTNET_TC_CallCountThreshold", "5000"),
                    ("WAVERLESS_TEST_FULL", "0"),
                    (
                        "WAVERLESS_TEST_MINUTES",
                        ProgramTree.Name(project).Split('.') is [_, "Samples" or "Scripts", ..]
                            ? "11"
                            : "6"
                    ),
                    .. Variables(form == Form.Original ? [] : tree.Release.Settings),
                ]
            );
            await child.WaitAsync(timeout ?? TimeSpan.FromMinutes(30));
            await File.AppendAllLinesAsync(LogOf(tree, project, form), child.Lines);
            run.Read(child);
        }

        return run._results;
    }

    public static string LogOf(ProgramTree tree, string project, Form form) =>
        tree.Log($"{ProgramTree.Name(project)}.{form}");

    private static IEnumerable<(string Name, string Value)> Variables(string[] settings)
    {
        yield return ("DOTNET_STARTUP_HOOKS", typeof(StartupHook).Assembly.Location);
        yield return (StartupHook.Variable, string.Join(' ', settings));
        foreach (var pair in settings.Select(setting => setting.Split('=')))
        {
            yield return (pair[0].Replace(":", "__", StringComparison.Ordinal), pair[1]);
        }
    }

    // The words with which the released tests report a missing tool.
    [GeneratedRegex(@"[Ii]nstall|\bPATH\b|\bnpm\b|msquic|is missing|Needs Node|no ICU")]
    private static partial Regex MissingTool();

    private static string Describe(JsonNode failure)
    {
        var text = string.Join('\n', failure["Messages"]!.AsArray());
        var frames = $"{failure["StackTraces"]?[0]}"
            .Split('\n')
            .Where(frame => frame.Contains("/programs-", StringComparison.Ordinal));
        return string.Join(
            '\n',
            frames.Take(3).Prepend(text.Length > 2000 ? $"...{text[^2000..]}" : text)
        );
    }

    private void Read(Command child)
    {
        foreach (var line in child.Lines)
        {
            // The console output of a host can precede a message.
            var start = line.IndexOf("{\"$type\":", StringComparison.Ordinal);
            if (start >= 0 && line.EndsWith('}'))
            {
                Read(JsonNode.Parse(line[start..])!);
            }
        }

        if (!_hasFinished)
        {
            var output = string.Join(
                '\n',
                child.Lines.Where(line => !line.StartsWith('{')).TakeLast(15)
            );
            foreach (var method in _running.Values.DefaultIfEmpty(Process))
            {
                Of(method).Failures.Add($"The test process ended early.\n{output}");
            }

            _hasFinished = _running.Count == 0;
            _running.Clear();
        }
    }

    private void Read(JsonNode message)
    {
        var id = $"{message["TestMethodUniqueID"]}";
        var method = _running.GetValueOrDefault(id, Process);
        switch ($"{message["$type"]}")
        {
            case "test-case-starting":
                _running[id] = $"{message["TestClassName"]}.{message["TestMethodName"]}";
                break;
            case "test-method-finished":
                _running.Remove(id);
                break;
            case "test-passed":
                Of(method).Passed++;
                break;
            case "test-skipped" when MissingTool().IsMatch($"{message["Reason"]}"):
                Of(method).MissingTool = $"{message["Reason"]}";
                break;
            case "test-skipped":
                Of(method).Skipped++;
                break;
            case "test-assembly-finished":
                _hasFinished = true;
                break;
            case var _ when message["ExceptionTypes"] is not null:
                Of(method).Failures.Add(Describe(message));
                break;
        }
    }

    private MethodResult Of(string method) =>
        _results.TryGetValue(method, out var result) ? result : _results[method] = new();
}
