using Waverless.Invocations;

namespace Waverless.Workflows;

/// <summary>Handles the steps that return after a timeout has cancelled their token.</summary>
/// <remarks>Such a step has failed, but can have had all its effects outside the store.</remarks>
internal static class LateSteps
{
    public static void Validate(string step, StepOptions? options)
    {
        if (options is { AcceptPartialWork: true, Timeout: not null })
        {
            throw new ArgumentException(
                $"The step '{step}' has AcceptPartialWork and a Timeout, which ends an attempt without its "
                    + "result. Cancel a token inside the step instead.",
                nameof(options)
            );
        }
    }

    public static InvocationRefusedException TimedOut(OpenStep step) =>
        new(
            InvocationStatus.TimedOut,
            $"The step '{step.Item.Name}' returned after the workflow's timeout had cancelled its token, so "
                + "its work may be incomplete. Raise the timeout, or set StepOptions.AcceptPartialWork if "
                + "the step returns where it has stopped."
        );
}
