global using Akka.Actor;
global using Akka.Hosting;
global using Paxos.Actors;
global using Paxos.Actors.Exceptions;
global using Paxos.Actors.Registers;
global using Paxos.Hosting;
