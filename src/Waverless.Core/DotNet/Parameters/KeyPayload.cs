using Waverless.Apps;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Detects functions that expect JSON but are started only by key events. The payload of a key
/// event is the key, which is usually not JSON.
/// </summary>
internal static class KeyPayload
{
    extension(FunctionManifest manifest)
    {
        /// <summary>Whether the function is started only by key events.</summary>
        public bool IsStartedByKeysOnly =>
            manifest.Triggers.Length > 0
            && !manifest.TakesRequests
            && !manifest.Rpc
            && !manifest.Messages
            && manifest.DeadLettersOf is null;
    }

    /// <summary>
    /// Returns the error message for a key-triggered function that expects JSON. The message explains
    /// how to read the triggering key and its value.
    /// </summary>
    public static string Explain(Type payload) =>
        "The function is started only by key events, whose payload is the key, not JSON for "
        + $"{TypeText.Of(payload)}; expected a KvKey or string parameter. Read the value with "
        + "FunctionContext.GetJsonAsync.";
}
