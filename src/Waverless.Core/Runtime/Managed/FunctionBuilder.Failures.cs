using Waverless.Apps;

namespace Waverless.Runtime.Managed;

public sealed partial class FunctionBuilder
{
    /// <summary>Triggers the function when an event of another function fails permanently.</summary>
    /// <remarks>
    /// The trigger message is enqueued in the same commit as the dead letter. Its JSON payload
    /// describes the failure. Read the payload with
    /// <see cref="FunctionContextFailureExtensions.GetFailedEvent"/>.
    /// </remarks>
    /// <param name="functions">
    /// Functions whose failures trigger this function, as <c>app/function</c> or as the name of a function
    /// in the same app. If empty, failures of all functions of the app trigger this function.
    /// </param>
    public FunctionBuilder OnDeadLetter(params string[] functions)
    {
        ArgumentNullException.ThrowIfNull(functions);
        _deadLettersOf ??= [];
        foreach (var function in functions)
        {
            _deadLettersOf.Add(Resolve(function, "It handles failures of"));
        }

        return this;
    }

    /// <summary>
    /// Declares the former names of a renamed function. The function takes over the events, timers, dead
    /// letters and jobs that were created under these names.
    /// </summary>
    /// <param name="names">Former names, without the app.</param>
    public FunctionBuilder FormerNames(params string[] names)
    {
        ArgumentNullException.ThrowIfNull(names);
        foreach (var name in names)
        {
            if (NameRules.RefuseFunction(name) is { } why)
            {
                throw Invalid($"The former name '{name}' {why}; expected {NameRules.Expected}.");
            }

            if (name == _address.Function)
            {
                throw Invalid($"The former name '{name}' must differ from the current name.");
            }

            _formerNames.Add(name);
        }

        return this;
    }
}
