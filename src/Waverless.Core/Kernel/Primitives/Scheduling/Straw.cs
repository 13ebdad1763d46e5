namespace Waverless.Scheduling;

/// <summary>A node from which <see cref="Straw2"/> can choose.</summary>
/// <param name="Node">The id of the node.</param>
/// <param name="Weight">
/// The weight relative to other nodes. A node is never selected if the weight is 0, negative or not
/// finite.
/// </param>
/// <param name="Domain">
/// The failure domain of the node, such as a zone or a rack. 0 if the node shares no failure domain
/// with other nodes.
/// </param>
internal readonly record struct Straw(uint Node, double Weight, uint Domain = 0);
