/** @typedef {{ name: string, title: string, protocol?: string | null, protocols: string[], hasWhatIf?: boolean }} Lesson */

/** The numbers with which the names of the lessons begin, in the order of the list. */
const topics = {
  'Start here': [1, 17, 6, 21],
  'One decision': [2, 3, 4, 5, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16],
  'A log with Multi-Paxos': [24, 23, 27, 28, 29, 30, 37, 86, 88, 89, 90, 46, 48],
  'A log with Raft': [41, 42, 43, 44, 45, 51, 52, 53, 54, 55, 56, 58, 59, 60, 61, 62, 65, 67, 73, 76, 77, 82, 85],
  'A log: faults of the network and the disks': [22, 25, 26, 31, 32, 33, 34, 38, 40, 47, 57, 63, 64, 66, 74, 75, 78, 80],
  'A log: another leader or other members': [35, 36, 39, 68, 69, 70, 71, 72, 79, 81, 83, 84, 87],
};

/** Clusters without a lesson, for visitors who want to try something. */
export const playgrounds = [
  { name: 'free-decision', title: 'Three nodes, one decision', text: 'nodes a b c', protocols: [] },
  { name: 'free-decision-5', title: 'Five nodes, one decision', text: 'nodes a b c d e', protocols: [] },
  { name: 'free-log', title: 'Three nodes, a log', text: 'log a b c sessions=off', protocols: ['paxos', 'raft'] },
  { name: 'free-log-5', title: 'Five nodes, a log', text: 'log a b c d e sessions=off', protocols: ['paxos', 'raft'] },
];

/**
 * Returns all lessons by topic. A beginner starts with the first topic.
 * @param {Lesson[]} lessons
 * @returns {[topic: string, lessons: Lesson[]][]}
 */
export function byTopic(lessons) {
  const numbered = new Map(lessons.map((lesson) => [Number.parseInt(lesson.name), lesson]));
  return [
    ...Object.entries(topics).map(([topic, numbers]) =>
      /** @type {[string, Lesson[]]} */ ([topic, numbers.flatMap((number) => numbered.get(number) ?? [])])),
    ['Try it yourself', playgrounds],
  ];
}
