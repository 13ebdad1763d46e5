using System.IO.Enumeration;
using Waverless.Released.Building;
using Waverless.Released.Updating;

namespace Waverless.Released.Running;

/// <summary>Runs the programs of a release, and compares their failures with the accepted ones.</summary>
internal sealed class ReleaseCheck(
    ProgramTree tree,
    Options options,
    Differences differences,
    Report report
)
{
    private const string Update = "update";

    private static readonly TimeSpan HangTimeout = TimeSpan.FromSeconds(15);

    // Samples start whole clusters. With those of several releases at once, they exceed their time limits.
    private static readonly SemaphoreSlim SamplesTurn = new(1);

    private readonly string _release = tree.Release.Name;

    public async Task RunAsync(Lazy<Task<string>> today)
    {
        try
        {
            report.Print($"{_release}: {await tree.PrepareAsync()}");
            Repository.Clear(Path.Combine(tree.Root, "logs"));
            var projects = SelectProjects();
            if (projects.Count == 0)
            {
                return;
            }

            await tree.BuildTodayAsync(projects, await today.Value);
            report.Print($"{_release}: compiled with today's packages");
            foreach (var project in projects)
            {
                await (
                    ShortName(project) == Update
                        ? RollingUpdate.RunAsync(tree, project, report)
                        : TestAsync(project)
                );
            }
        }
        catch (CheckException exception)
        {
            report.Fail(_release, exception.Message);
        }
    }

    // Null for a project that only other projects use.
    private static string? ShortName(string project) =>
        ProgramTree.Name(project).Split('.') switch
        {
            [ProgramTree.UpdatedHost] => Update,
            ["Waverless", .. var parts, "Tests"] => string.Join('.', parts),
            [var sample, "Tests"] => sample,
            _ => null,
        };

    private List<string> SelectProjects()
    {
        var all = tree.Projects.Where(project => ShortName(project) is not null).ToList();
        var names = all.ConvertAll(ShortName);
        foreach (
            var line in differences
                .Of(tree.Release)
                .Where(line => line.Project == Update || !names.Contains(line.Project))
        )
        {
            report.Fail(
                $"{line}",
                "The release has no such test project. Remove the line from differences.txt."
            );
        }

        foreach (var unknown in options.Projects.Except(names))
        {
            report.Print($"{_release} has no project '{unknown}', only {string.Join(", ", names)}");
        }

        return all.FindAll(project => options.Includes(ShortName(project)!));
    }

    private async Task TestAsync(string project)
    {
        foreach (var form in options.Forms)
        {
            if (
                form == Form.Source
                && options.Forms.Contains(Form.Binary)
                && tree.HasSameCode(project)
            )
            {
                report.Print(
                    $"{_release} source {ShortName(project)}: same code as the binary form"
                );
            }
            else
            {
                var turn = ShortName(project) == "Samples" ? SamplesTurn : null;
                await (turn?.WaitAsync() ?? Task.CompletedTask);
                try
                {
                    await TestAsync(project, form);
                }
                finally
                {
                    turn?.Release();
                }
            }
        }
    }

    private async Task TestAsync(string project, Form form)
    {
        var title = $"{_release} {form.ToString().ToLowerInvariant()} {ShortName(project)}";
        var lines = differences
            .Of(tree.Release)
            .Where(line => line.Project == ShortName(project) && line.AppliesTo(form))
            .Where(line =>
                FileSystemName.MatchesSimpleExpression(options.Method ?? "*", line.Method)
            )
            .ToList();
        var accepted = lines.ToDictionary(line => line.Method, line => line.Rows);
        var hanging = lines.Where(line => line.IsHang).Select(line => line.Method).ToList();
        var list = Path.ChangeExtension(project, "unusable.txt");
        List<string> unusable = File.Exists(list) ? [.. await File.ReadAllLinesAsync(list)] : [];
        var results = await TestRun.RunAsync(
            tree,
            project,
            form,
            options.Method is null ? [] : [options.Method],
            [.. unusable, .. hanging]
        );
        foreach (var method in hanging)
        {
            var alone = await TestRun.RunAsync(tree, project, form, [method], [], HangTimeout);
            results[method] = alone.GetValueOrDefault(method) ?? new();
        }

        // Tests with timeouts can fail on a busy machine, so a difference must occur twice.
        foreach (var (method, result) in await RepeatAsync(form))
        {
            if (result.Failures.Count < results.GetValueOrDefault(method)?.Failures.Count)
            {
                report.Print($"{title}: {method} failed only in its first run");
            }

            results[method] = result;
        }

        foreach (var (method, result) in await RepeatAsync(Form.Original))
        {
            if (
                method != TestRun.Process
                && result.Failures.Count >= results[method].Failures.Count
            )
            {
                unusable.Add(method);
                results.Remove(method);
            }
        }

        await File.WriteAllLinesAsync(list, unusable);
        unusable.ForEach(method =>
            report.Print($"{title}: left out {method}, which also fails with {_release}")
        );
        foreach (var line in lines.Where(line => line.CanPass))
        {
            if (results.GetValueOrDefault(line.Method) is { Failures: [] })
            {
                accepted.Remove(line.Method);
            }
        }

        Judge(title, results, accepted);

        async Task<Dictionary<string, MethodResult>> RepeatAsync(Form repeated)
        {
            var methods = results
                .Keys.Where(method =>
                    results[method].Failures.Count > accepted.GetValueOrDefault(method)
                )
                .Except([TestRun.Process])
                .ToList();
            return methods.Count == 0
                ? []
                : await TestRun.RunAsync(tree, project, repeated, methods, []);
        }
    }

    private void Judge(
        string title,
        Dictionary<string, MethodResult> results,
        Dictionary<string, int> accepted
    )
    {
        foreach (var method in results.Keys.Union(accepted.Keys).Order(StringComparer.Ordinal))
        {
            var result = results.GetValueOrDefault(method) ?? new();
            var (failed, listed) = (result.Failures.Count, accepted.GetValueOrDefault(method));
            if (failed > listed)
            {
                report.Fail($"{title} {method} {failed}", string.Join('\n', result.Failures));
            }
            else if (failed + result.Skipped < listed)
            {
                report.Fail(
                    $"{title} {method} {failed}",
                    $"The line in differences.txt is stale: {failed} rows failed instead of {listed}."
                );
            }
        }

        var passed = results.Values.Sum(result => result.Passed);
        report.Pass(passed);
        report.Print(
            $"{title}: {passed} equal, {results.Values.Sum(result => result.Failures.Count)} different "
                + $"({accepted.Values.Sum()} accepted), "
                + $"{results.Values.Sum(result => result.Skipped)} skipped"
        );
    }
}
