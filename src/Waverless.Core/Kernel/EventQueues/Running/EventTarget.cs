using Waverless.Apps;

namespace Waverless.Events;

/// <summary>The function of an event, with the settings that apply when the event fails.</summary>
internal readonly record struct EventTarget(
    FunctionAddress Address,
    FunctionRetry Retry,
    PoisonPolicy OnPoison
)
{
    public static EventTarget Of(DeployedFunction function) =>
        new(function.Address, function.Manifest.Retry, function.Manifest.OnPoison);
}
