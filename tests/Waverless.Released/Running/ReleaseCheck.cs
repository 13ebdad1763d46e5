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

    // Includes the start of the test process, which can take 15 s beside the samples of another release.
    private static readonly TimeSpan HangTimeout = TimeSpan.FromMinutes(1);

    // Samples start whole clusters. With those of several releases at once, they exceed their time limits.
    private static readonly SemaphoreSlim SamplesTurn = new(1);

    private readonly string _release = tree.Release.Name;
    private string? _updatedHost;

    public async Task RunAsync(Lazy<Task<string>> today)
    {
        try
        {
            await tree.PrepareAsync();
            var projects = SelectProjects();
            if (projects.Count == 0)
            {
                return;
            }

            await tree.BuildOriginalAsync(projects);
            report.Print($"{_release}: {tree.Describe(projects)}");
            if (options.Forms is not [Form.Original])
            {
                await tree.BuildTodayAsync(projects, await today.Value);
                report.Print($"{_release}: compiled with today's packages");
            }

            _updatedHost = projects.Find(project => ShortName(project) == Update);
            foreach (var project in projects.Where(project => project != _updatedHost))
            {
                await TestAsync(project);
            }
        }
        catch (CheckException exception)
        {
            report.Fail(_release, exception.Message);
        }
    }

    /// <summary>Runs the rolling updates, if <see cref="RunAsync"/> has built their host.</summary>
    public Task UpdateAsync() =>
        _updatedHost is null
            ? Task.CompletedTask
            : RollingUpdate.RunAsync(tree, _updatedHost, report);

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
            && (ShortName(project) != Update || options.Forms is not [Form.Original])
        );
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
                    await TestAsync(project, form, options.Methods);
                }
                finally
                {
                    turn?.Release();
                }
            }
        }

        // A test that the conversion has broken must also fail with the packages of its release.
        var broken = Accepted(project, Form.Original).ConvertAll(line => line.Method);
        if (broken.Count > 0 && options.Forms is not [Form.Original])
        {
            await TestAsync(project, Form.Original, broken);
        }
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
        var results = await TestRun.RunAsync(tree, project, form, methods, hanging);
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
