using System.IO.Enumeration;
using Waverless.Released.Building;
using Waverless.Released.Updating;

namespace Waverless.Released.Running;

/// <summary>Runs the programs of a release, and compares their failures with the accepted ones.</summary>
internal sealed class ReleaseCheck(
    ProgramTree tree,
    Options options,
    Differences differences,
    Lanes lanes,
    Report report
)
{
    private const string Update = "update";

    // Includes the start of the test process, which can take 15 s beside the samples of another release.
    private static readonly TimeSpan HangTimeout = TimeSpan.FromMinutes(1);

    private readonly string _release = tree.Release.Name;

    /// <param name="today">The version of today's packages. Null if only the original form runs.</param>
    public async Task RunAsync(Task<string>? today)
    {
        try
        {
            List<string> projects = [];
            await lanes.Builds.RunAsync(async () => projects = await BuildAsync(today));
            await Task.WhenAll(
                TestAsync(projects.FindAll(project => ShortName(project) != Update)),
                UpdateAsync(projects.Find(project => ShortName(project) == Update))
            );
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

        return all.FindAll(project =>
            options.Includes(ShortName(project)!)
            && (ShortName(project) != Update || options.OnlyForm != Form.Original)
        );
    }

    private async Task<List<string>> BuildAsync(Task<string>? today)
    {
        await report.TimeAsync(_release, "pack", tree.PrepareAsync);
        var projects = SelectProjects();
        if (projects.Count == 0)
        {
            return projects;
        }

        await report.TimeAsync(_release, "build original", () => tree.BuildOriginalAsync(projects));
        report.Print($"{_release}: {tree.Describe(projects)}");
        if (today is not null)
        {
            var version = await today;
            await report.TimeAsync(
                _release,
                "build source",
                () => tree.BuildTodayAsync(projects, version)
            );
            report.Print($"{_release}: compiled with today's packages");
        }

        return projects;
    }

    private Task UpdateAsync(string? host) =>
        host is null
            ? Task.CompletedTask
            : lanes.Clusters.RunAsync(() =>
                report.TimeAsync(_release, Update, () => RollingUpdate.RunAsync(tree, host, report))
            );

    private async Task TestAsync(List<string> projects)
    {
        await TestAsync(projects, options.OnlyForm ?? Form.Binary, _ => options.Methods);
        if (options.OnlyForm is null && tree.Release == Release.All[0])
        {
            var same = projects.FindAll(tree.HasSameCode);
            var names = string.Join(", ", same.Select(ShortName));
            report.Print($"{_release} source: same code as the binary form in {names}");
            await TestAsync(projects.Except(same), Form.Source, _ => options.Methods);
        }

        // A test that the conversion has broken must also fail with the packages of its release.
        if (options.OnlyForm != Form.Original)
        {
            await TestAsync(
                projects.Where(project => Accepted(project, Form.Original).Count > 0),
                Form.Original,
                project => Accepted(project, Form.Original).Select(line => line.Method)
            );
        }
    }

    private Task TestAsync(
        IEnumerable<string> projects,
        Form form,
        Func<string, IEnumerable<string>> methods
    )
    {
        tree.Activate(form);
        return Task.WhenAll(projects.Select(project => TestAsync(project, form, methods(project))));
    }

    private List<Difference> Accepted(string project, Form form) =>
        [
            .. from line in differences.Of(tree.Release)
            where line.Project == ShortName(project) && line.AppliesTo(form)
            where
                options
                    .Methods.DefaultIfEmpty("*")
                    .Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, line.Method))
            select line,
        ];

    private async Task TestAsync(string project, Form form, IEnumerable<string> methods)
    {
        var title = $"{_release} {form.ToString().ToLowerInvariant()} {ShortName(project)}";
        var lines = Accepted(project, form);
        var accepted = lines.ToDictionary(line => line.Method, line => line.Rows);
        var hanging = lines.Where(line => line.IsHang).Select(line => line.Method).ToList();
        Dictionary<string, MethodResult> results = [];
        await (ShortName(project) == "Samples" ? lanes.Clusters : lanes.Tests).RunAsync(() =>
            report.TimeAsync(
                _release,
                ShortName(project)!,
                async () => results = await TestRun.RunAsync(tree, project, form, methods, hanging)
            )
        );

        // A hanging test uses no processor, and therefore no lane.
        foreach (var method in hanging)
        {
            var alone = await TestRun.RunAsync(tree, project, form, [method], [], HangTimeout);
            results[method] = alone.GetValueOrDefault(method) ?? new();
        }

        foreach (var line in lines.Where(line => line.CanPass))
        {
            if (results.GetValueOrDefault(line.Method) is { Failures: [] })
            {
                accepted.Remove(line.Method);
            }
        }

        Judge(title, TestRun.LogOf(tree, project, form), results, accepted);
    }

    private void Judge(
        string title,
        string log,
        Dictionary<string, MethodResult> results,
        Dictionary<string, int> accepted
    )
    {
        foreach (var method in results.Keys.Union(accepted.Keys).Order(StringComparer.Ordinal))
        {
            var result = results.GetValueOrDefault(method) ?? new();
            var (failed, listed) = (result.Failures.Count, accepted.GetValueOrDefault(method));
            if (result.MissingTool is { } reason)
            {
                report.Fail($"{title} {method}", $"The test was skipped: {reason}");
            }
            else if (failed > listed)
            {
                report.Fail(
                    $"{title} {method} {failed}",
                    string.Join('\n', result.Failures.Append($"The output is in {log}."))
                );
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
