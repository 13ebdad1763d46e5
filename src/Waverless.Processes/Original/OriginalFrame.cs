using Google.Protobuf;

namespace Waverless.Processes.Original;

/// <summary>A frame received from an app that uses the Java library of the original Waverless.</summary>
/// <param name="Task">Id of the answered call, or the library's own id for a request.</param>
/// <param name="Body">The message.</param>
internal readonly record struct OriginalFrame(int Task, IMessage Body);
