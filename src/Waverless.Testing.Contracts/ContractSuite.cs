using System.Reflection;

namespace Waverless.Testing.Contracts;

/// <summary>Runs test cases against an implementation of an extension point. Thread-safe.</summary>
/// <remarks>Each case creates its own instance of the implementation.</remarks>
public abstract class ContractSuite
{
    private readonly string _subject;
    private readonly SortedList<string, (MethodInfo Method, object[] Arguments)> _cases = new(
        StringComparer.Ordinal
    );

    private protected ContractSuite(string subject, Type groups)
    {
        _subject = subject;
        foreach (
            var method in groups
                .Assembly.GetTypes()
                .Where(groups.IsAssignableFrom)
                .SelectMany(type => type.GetMethods())
        )
        {
            foreach (var one in method.GetCustomAttributes<CaseAttribute>())
            {
                var suffix = one.Arguments is [] ? "" : $"({string.Join(", ", one.Arguments)})";
                _cases.Add(
                    $"{method.DeclaringType!.Name}.{method.Name}{suffix}",
                    (method, one.Arguments)
                );
            }
        }

        Cases = [.. _cases.Keys];
    }

    /// <summary>Names of all cases in alphabetical order, for a parameterized test.</summary>
    public IReadOnlyList<string> Cases { get; }

    /// <summary>Time after which a case fails. Code that ignores its cancellation keeps running.</summary>
    /// <value>Default: 1 minute.</value>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Runs one case.</summary>
    /// <param name="name">One of the <see cref="Cases"/>.</param>
    /// <param name="ct">Cancels the case.</param>
    /// <returns>Whether the case passed or was skipped.</returns>
    /// <exception cref="ContractException">The case failed or timed out.</exception>
    /// <exception cref="ArgumentException">There is no such case.</exception>
    public async Task<ContractResult> RunAsync(string name, CancellationToken ct = default)
    {
        if (!_cases.TryGetValue(name, out var found))
        {
            throw new ArgumentException(
                $"There is no case '{name}'. Use a name from Cases.",
                nameof(name)
            );
        }

        // Not disposed, because a case that has timed out may still use the token.
        var stop = new CancellationTokenSource();
        var running = Task.Run(() => RunCaseAsync(found.Method, found.Arguments, stop.Token), ct);
        var limited = running.WaitAsync(Timeout, ct);
        try
        {
            await limited.ConfigureAwait(false);
            return new(name, null);
        }
        catch (CaseSkippedException skipped)
        {
            return new(name, skipped.Message);
        }
        catch (Exception failure) when (!ct.IsCancellationRequested)
        {
            var promise = found.Method.Name.Replace('_', ' ');
            var detail = running.IsCompleted
                ? failure.Message
                : $"The case did not end within {Timeout}.";
            throw new ContractException(
                [name],
                $"The {_subject} breaks the promise '{promise}' ({name}):\n{detail}",
                failure
            );
        }
        finally
        {
            // Not awaited, because a callback of the implementation may block.
            _ = stop.CancelAsync();
        }
    }

    /// <summary>Runs all cases one after the other, and continues after failures.</summary>
    /// <param name="ct">Cancels the run.</param>
    /// <returns>A result for each case.</returns>
    /// <exception cref="ContractException">Cases failed. The message describes each of them.</exception>
    public async Task<IReadOnlyList<ContractResult>> RunAllAsync(CancellationToken ct = default)
    {
        var results = new List<ContractResult>();
        var failures = new List<ContractException>();
        foreach (var name in Cases)
        {
            try
            {
                results.Add(await RunAsync(name, ct).ConfigureAwait(false));
            }
            catch (ContractException failure)
            {
                failures.Add(failure);
            }
        }

        return failures.Count == 0
            ? results
            : throw new ContractException(
                [.. failures.SelectMany(failure => failure.FailedCases)],
                $"{failures.Count} of {Cases.Count} cases failed.\n\n"
                    + string.Join("\n\n", failures.Select(failure => failure.Message)),
                failures[0].InnerException
            );
    }

    private async Task RunCaseAsync(MethodInfo method, object[] arguments, CancellationToken ct)
    {
        var group = (CaseGroup)Activator.CreateInstance(method.DeclaringType!)!;
        group.Ct = ct;
        try
        {
            await group.SetUpAsync(this);
            if (
                method.Invoke(group, BindingFlags.DoNotWrapExceptions, null, arguments, null)
                is Task task
            )
            {
                await task;
            }
        }
        catch
        {
            // An error of the cleanup must not hide the failure of the case.
            await group.TearDownAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        await group.TearDownAsync();
    }
}
