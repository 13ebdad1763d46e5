using Waverless.Generators.Models;
using Waverless.Generators.Reading;

namespace Waverless.Generators.Writing;

/// <summary>Writes the code that only the methods with <c>[Job]</c> need.</summary>
internal static class JobsWriter
{
    /// <summary>Writes the class that creates the calls of a type's jobs, if the type has any.</summary>
    public static void Write(CodeText code, FunctionSet set)
    {
        var jobs = set.Functions.Where(one => one.Job is not null).ToList();
        if (jobs.Count == 0)
        {
            return;
        }

        // A service and its interface share the class. A part without a modifier has that of the other.
        var access = jobs.Exists(one => one.Job!.IsPublic) ? "public " : "";
        code.Line()
            .Line(
                $"/// <summary>Creates the calls of the jobs of <see cref=\"{set.Type}\"/>.</summary>"
            )
            .Open($"{access}static partial class {set.JobsName}");
        foreach (var function in jobs)
        {
            WriteCall(code, function, function.Job!);
        }

        code.Close();
    }

    /// <summary>Writes the statements that add the class and the limits of a type's jobs.</summary>
    public static void WriteServices(CodeText code, FunctionSet set)
    {
        if (set.JobSequences is { } sequences)
        {
            var arguments = string.Join(", ", sequences.Prepend("waverless.Services"));
            code.Line($"{Names.JobBinding}.AddClass<{set.Type}>({arguments});");
        }

        foreach (var limit in set.Functions.Select(one => one.Job?.Limit).OfType<string>())
        {
            code.Line(
                "global::Microsoft.Extensions.DependencyInjection.WaverlessLimitExtensions"
                    + $".AddLimit(waverless, {Names.Literal(limit)}, static limit => limit.Concurrency(1));"
            );
        }
    }

    private static void WriteCall(CodeText code, FunctionMethod function, JobModel job)
    {
        var access = job.IsPublic ? "public" : "internal";
        var parameters = string.Join(", ", job.Parameters.Select(one => one.Declaration));
        var arguments = job
            .Parameters.Where(one => !one.IsStream)
            .Select(one =>
                $", {Names.JobBinding}.Write({Names.Literal(one.Name)}, @{one.Name}!, {one.Json})"
            );
        var call = $"{Names.JobBinding}.Call(\"{function.Address}\"{string.Concat(arguments)})";
        if (job.Parameters.FirstOrDefault(one => one.IsStream) is { } stream)
        {
            var name = Names.Literal(stream.Name);
            call = $"{Names.JobBinding}.WithStream({call}, {name}, @{stream.Name})";
        }

        code.Line(
                $"/// <summary>Returns a call of <c>{function.Address}</c>, which you can enqueue.</summary>"
            )
            .MarkGenerated()
            .Line($"{access} static {Names.JobCall} @{function.Method}({parameters}) =>")
            .Line($"    {call};");
    }
}
