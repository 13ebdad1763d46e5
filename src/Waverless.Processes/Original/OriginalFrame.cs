using Google.Protobuf;

namespace Waverless.Processes.Original;

/// <summary>A frame received from an app that uses the Java library of the original Waverless.</summary>
/// <param name="Task">
/// For a response, the id of the call. For a request, an id that the library chose.
/// </param>
/// <param name="Body">The message.</param>
internal readonly record struct OriginalFrame(int Task, IMessage Body);
